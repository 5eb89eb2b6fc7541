import type { DynamicModule, FactoryProvider, ModuleMetadata, OnApplicationShutdown, Type } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { Das } from '../das.js';
import { findModuleFile } from '../node/module-file.js';
import type { OpenPool } from '../pool/caller.js';
import { Pool } from '../pool/pool.js';
import type { PoolOptions } from '../types.js';
import { describeBackground } from './background.js';
import { Jobs, getJobsToken } from './jobs.js';
import { LocalCaller, startingModule } from './local-caller.js';
import { LocalConnection } from './local/local-connection.js';
import { LocalSubmitter } from './local/local-submitter.js';
import { recordOverrides } from './local/overrides.js';
import { type ProviderClass, createRemote, getRemoteToken } from './remote.js';
import { workerModuleKey } from './worker.js';

/** The Nest module that the workers of a pool run. */
export interface PoolModule {
  /** The file that exports `module`: `require.resolve('./images.module')`, or `new URL('./images.module.js', import.meta.url)`. */
  readonly file: string | URL;
  /** The module that each worker starts. It must import all that its providers inject, such as `ConfigModule.forRoot()`. */
  readonly module: Type;
  /** The providers of that module that the application injects with `@InjectRemote` or `@InjectJobs`. */
  readonly providers: readonly ProviderClass[];
}

/** The options of a pool in a Nest application. */
export interface ProviderPoolOptions extends PoolOptions {
  /** Maximum time for which the start of the application waits for a worker (ms, default: 30,000). It then warns, and continues. */
  readonly startMs?: number;
  /** Maximum time for which the shutdown of the application waits for running calls (ms, default: 10,000). */
  readonly shutdownMs?: number;
}

/** Options that depend on other providers, such as a `ConfigService`. */
export interface AsyncPoolOptions
  extends
    PoolModule,
    Pick<ModuleMetadata, 'imports'>,
    Pick<FactoryProvider<ProviderPoolOptions>, 'inject' | 'useFactory'> {}

const defaultShutdownMs = 10_000;

/** Closes a pool with its application. Nest shuts global modules down last, so the client is still open then. @internal */
export class ProviderPool implements OnApplicationShutdown {
  constructor(
    readonly open: OpenPool,
    readonly name: string | undefined,
    private readonly shutdownMs: number,
    /** See `Pool.start`. */
    readonly start: () => Promise<boolean>,
  ) {}

  onApplicationShutdown(): Promise<void> {
    return new Pool(this.open).close({ graceMs: this.shutdownMs });
  }
}

/** Returns the pools of an application. @internal */
export const listProviderPools = (modules: ModulesContainer): ProviderPool[] =>
  [...modules.values()].flatMap(
    ({ providers }) => (providers.get(ProviderPool)?.instance as ProviderPool | undefined) ?? [],
  );

/** Returns a module that exports a `Remote` and a `Jobs` for each of `providers`. @internal */
export function createPoolModule({
  imports = [],
  inject = [],
  useFactory,
  ...target
}: AsyncPoolOptions): DynamicModule {
  recordOverrides();
  const optionsToken = Symbol('options of a pool');
  const pool = {
    provide: ProviderPool,
    useFactory: (options: ProviderPoolOptions, modules: ModulesContainer, das?: Das) =>
      openPool(target, options, modules, das),
    inject: [optionsToken, ModulesContainer, { token: Das, optional: true }],
  };
  const injected = target.providers.flatMap(provideRemoteAndJobs);
  const providers = [{ provide: optionsToken, useFactory, inject }, pool, ...injected];
  return { module: class DasPoolModule {}, imports, providers, exports: injected.map(({ provide }) => provide) };
}

const provideRemoteAndJobs = (provider: ProviderClass): FactoryProvider[] => [
  {
    provide: getRemoteToken(provider),
    useFactory: ({ open }: ProviderPool) => createRemote(open.caller, provider),
    inject: [ProviderPool],
  },
  {
    provide: getJobsToken(provider),
    useFactory: ({ open, name }: ProviderPool, das: Das) => new Jobs(provider, open.submitter, das, name),
    inject: [ProviderPool, { token: Das, optional: true }],
  },
];

async function openLocalPool(
  module: Type,
  connection: LocalConnection,
  options: PoolOptions,
  application: ModulesContainer,
): Promise<OpenPool> {
  const identity = options.name ?? module.name;
  const sandbox = options.sandbox ?? connection.sandbox;
  const caller = await LocalCaller.create(module, { ...options, sandbox }, application, connection, identity);
  return { caller, submitter: new LocalSubmitter(connection, caller, options, identity) };
}

async function openPool(
  { file, module, providers }: PoolModule,
  { startMs, shutdownMs = defaultShutdownMs, ...options }: ProviderPoolOptions,
  application: ModulesContainer,
  das: Das | undefined,
): Promise<ProviderPool> {
  if ((startingModule.getStore() ?? Reflect.get(globalThis, workerModuleKey)) === module.name)
    throw new Error(
      `${module.name} runs in the workers of a pool, so it must not register that pool again. ` +
        'Move DasModule.registerPool to the module that injects the remote providers',
    );
  if (das === undefined) throw new Error('DasModule.registerPool needs DasModule.forRoot() in the root module');
  const source = {
    file: findModuleFile(file),
    nestModule: { name: module.name, background: describeBackground(application) },
  };
  const connection = Das.getConnection(das);
  const open =
    connection instanceof LocalConnection
      ? await openLocalPool(module, connection, options, application)
      : connection.openPool(source, options);
  const names = providers.map(({ name }) => name);
  return new ProviderPool(open, options.name, shutdownMs, () => open.caller.start(names, startMs));
}
