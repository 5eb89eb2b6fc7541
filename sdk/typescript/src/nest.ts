/** The entry point `@das-node/client/nest`. */
import {
  type BeforeApplicationShutdown,
  type DynamicModule,
  type FactoryProvider,
  Inject,
  Module,
  type ModuleMetadata,
  type OnApplicationShutdown,
  ServiceUnavailableException,
} from '@nestjs/common';
import { Das } from './index.js';
import { DasHealthIndicator } from './nest/health-indicator.js';
import { JobEndedHandlers } from './nest/job-ended-handlers.js';
import { DAS_OPTIONS, type DasModuleOptions, createClient } from './nest/options.js';
import { PoolStarter } from './nest/pool-starter.js';
import {
  type AsyncPoolOptions,
  type PoolModule,
  type ProviderPoolOptions,
  createPoolModule,
} from './nest/provider-pool.js';
import { RunningListenersModule } from './nest/running-listeners.js';

export { DasHealthIndicator };
export { OnJobEnded, type OnJobEndedOptions } from './nest/on-job-ended.js';
export { InjectJobs, type JobMethod, Jobs, getJobsToken } from './nest/jobs.js';
export { type NatsAccess, type NatsClientOptions, createNatsOptions } from './nest/nats-options.js';
export { DAS_OPTIONS, type DasModuleOptions } from './nest/options.js';
export { WORKER_LOGGER } from './nest/provider-host.js';
export type { AsyncPoolOptions, PoolModule, ProviderPoolOptions } from './nest/provider-pool.js';
export {
  InjectRemote,
  type ProviderClass,
  type Remote,
  getRemoteToken,
  withSignal,
  withTenant,
} from './nest/remote.js';

/** Options that depend on other providers, such as a `ConfigService`. */
export interface DasModuleAsyncOptions
  extends Pick<ModuleMetadata, 'imports'>, Pick<FactoryProvider<DasModuleOptions>, 'inject' | 'useFactory'> {}

/** Provides {@link Das} to all modules of an application. It connects at the start, and closes the client at the shutdown. */
@Module({
  imports: [RunningListenersModule],
  providers: [PoolStarter, JobEndedHandlers, DasHealthIndicator],
  exports: [DasHealthIndicator],
})
export class DasModule implements BeforeApplicationShutdown, OnApplicationShutdown {
  constructor(@Inject(Das) private readonly das: Das) {}

  /** Without options, the module finds the cluster as `connect` does. */
  static forRoot(options: DasModuleOptions = {}): DynamicModule {
    return DasModule.forRootAsync({ useFactory: () => options });
  }

  /** Like {@link forRoot}, with options from a factory. */
  static forRootAsync({ imports = [], inject = [], useFactory }: DasModuleAsyncOptions): DynamicModule {
    const providers = [
      { provide: DAS_OPTIONS, useFactory, inject },
      { provide: Das, useFactory: createClient, inject: [DAS_OPTIONS] },
    ];
    return { module: DasModule, global: true, imports, providers, exports: [Das, DAS_OPTIONS] };
  }

  /**
   * Runs providers on the cluster. Each worker starts `module`, so they get their dependencies and lifecycle hooks as usual. The module that
   * imports the result can inject them with `@InjectRemote` and `@InjectJobs`.
   * @example DasModule.registerPool({ file: require.resolve('./images.module'), module: ImagesModule, providers: [Thumbnails] })
   */
  static registerPool({ file, module, providers, ...options }: PoolModule & ProviderPoolOptions): DynamicModule {
    return createPoolModule({ file, module, providers, useFactory: () => options });
  }

  /** Like {@link registerPool}, with the options of the pool from a factory. */
  static registerPoolAsync(options: AsyncPoolOptions): DynamicModule {
    return createPoolModule(options);
  }

  /** After this hook, Nest waits for all open responses. A stream of progress would stay open for as long as its job runs. */
  async beforeApplicationShutdown(): Promise<void> {
    // A test may have replaced the client.
    if (!(this.das instanceof Das)) return;
    const reason = new ServiceUnavailableException('The application is shutting down, and the job continues');
    const connection = Das.getConnection(this.das);
    if (!connection.endWatching(reason)) return;
    // The server closes only the connections that are idle by then, and keeps the others alive after their response.
    await new Promise<void>((resolve) => connection.clock.callAfter(0, resolve));
  }

  onApplicationShutdown(): Promise<void> {
    return this.das.close();
  }
}
