/** The entry point `@das-node/client/nest`. */
import {
  type DynamicModule,
  type FactoryProvider,
  Inject,
  Module,
  type ModuleMetadata,
  type OnApplicationShutdown,
} from '@nestjs/common';
import { type ConnectOptions, Das, connect } from './index.js';
import { JobEndedHandlers } from './nest/job-ended-handlers.js';

export { type CursorStore, OnJobEnded, type OnJobEndedOptions } from './nest/on-job-ended.js';

/** Options that depend on other providers, such as a `ConfigService`. */
export interface DasModuleAsyncOptions
  extends Pick<ModuleMetadata, 'imports'>, Pick<FactoryProvider<ConnectOptions>, 'inject' | 'useFactory'> {}

const OPTIONS = Symbol('options of DasModule');

/** Provides {@link Das} to all modules of an application. It connects at the start, and closes the client at the shutdown. */
@Module({ providers: [JobEndedHandlers] })
export class DasModule implements OnApplicationShutdown {
  constructor(@Inject(Das) private readonly das: Das) {}

  /** Without options, the module finds the cluster as `connect` does. */
  static forRoot(options: ConnectOptions = {}): DynamicModule {
    return DasModule.forRootAsync({ useFactory: () => options });
  }

  /** Like {@link forRoot}, with options from a factory. */
  static forRootAsync({ imports = [], inject = [], useFactory }: DasModuleAsyncOptions): DynamicModule {
    const providers = [
      { provide: OPTIONS, useFactory, inject },
      { provide: Das, useFactory: connect, inject: [OPTIONS] },
    ];
    return { module: DasModule, global: true, imports, providers, exports: [Das] };
  }

  onApplicationShutdown(): Promise<void> {
    return this.das.close();
  }
}
