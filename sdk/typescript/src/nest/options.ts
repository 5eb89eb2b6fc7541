import type { HttpInit, Reply } from '@das/api-client';
import { Logger } from '@nestjs/common';
import { Connection } from '../connection.js';
import { Das } from '../das.js';
import { connect } from '../index.js';
import type { ConnectOptions } from '../types.js';

/** The options of `DasModule.forRoot`. */
export interface DasModuleOptions extends ConnectOptions {
  /** For tests: the providers of all pools run in this process, and no cluster is needed. The methods of `Das` then fail, and no job ends. */
  readonly local?: boolean | undefined;
}

/**
 * The injection token of {@link DasModuleOptions}.
 * @example Test.createTestingModule({ imports: [AppModule] }).overrideProvider(DAS_OPTIONS).useValue({ local: true })
 */
export const DAS_OPTIONS = Symbol('options of DasModule');

/** Other providers can still inject `Das` in a test without a cluster. */
class NoConnection extends Connection {
  override request(_url: string, _init: HttpInit): Promise<Reply> {
    return Promise.reject(new Error('DasModule has the option local: true, with which only pools of providers work'));
  }
}

/** @throws the errors of `connect`. @internal */
export async function createClient({ local = false, ...options }: DasModuleOptions): Promise<Das> {
  const log = new Logger('DasModule');
  const { onNote = (message) => log.log(message), onWarning = (message) => log.warn(message) } = options;
  return local
    ? new Das(new NoConnection(['http://localhost'], { discover: false }))
    : connect({ ...options, onNote, onWarning });
}
