import { Logger } from '@nestjs/common';
import { Das } from '../das.js';
import { connect } from '../index.js';
import type { ConnectOptions } from '../types.js';
import { LocalConnection } from './local/local-connection.js';

/** The options of `DasModule.forRoot`. */
export interface DasModuleOptions extends ConnectOptions {
  /** For tests: the calls and jobs of all pools run in this process, and so do the handlers of ended jobs. All else needs a cluster, and fails. */
  readonly local?: boolean | undefined;
}

/**
 * The injection token of {@link DasModuleOptions}.
 * @example Test.createTestingModule({ imports: [AppModule] }).overrideProvider(DAS_OPTIONS).useValue({ local: true })
 */
export const DAS_OPTIONS = Symbol('options of DasModule');

/** @throws the errors of `connect`. @internal */
export async function createClient({ local = false, ...options }: DasModuleOptions): Promise<Das> {
  if (local) return new Das(new LocalConnection(options.sandbox));
  const log = new Logger('DasModule');
  const { onNote = (message) => log.log(message), onWarning = (message) => log.warn(message) } = options;
  return connect({ ...options, onNote, onWarning });
}
