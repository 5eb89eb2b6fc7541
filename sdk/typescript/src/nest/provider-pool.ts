import { AsyncLocalStorage } from 'node:async_hooks';
import type { DynamicModule, FactoryProvider, ModuleMetadata, OnApplicationShutdown, Type } from '@nestjs/common';
import { Das } from '../das.js';
import { findModuleFile } from '../node/module-file.js';
import type { Caller } from '../pool/caller.js';
import type { PoolOptions } from '../types.js';
import { LocalCaller } from './local-caller.js';
import { DAS_OPTIONS, type DasModuleOptions } from './options.js';
import { type ProviderClass, createRemote, getRemoteToken } from './remote.js';
import { workerModuleKey } from './worker.js';

/** The Nest module that the workers of a pool run. */
export interface PoolModule {
  /** The file that exports `module`: `require.resolve('./images.module')`, or `new URL('./images.module.js', import.meta.url)`. */
  readonly file: string | URL;
  /** The module that each worker starts. It must import all that its providers inject, such as `ConfigModule.forRoot()`. */
  readonly module: Type;
  /** The providers of that module that the application injects with `@InjectRemote`. */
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

/** Has the name of the module whose context is starting in this process, with `local: true`. */
const startingModule = new AsyncLocalStorage<string>();

/** Closes a pool with its application. Nest shuts global modules down last, so the client is still open then. @internal */
export class ProviderPool implements OnApplicationShutdown {
  constructor(
    readonly caller: Caller,
    private readonly shutdownMs: number,
    /** See `Pool.start`. */
    readonly start: () => Promise<boolean>,
  ) {}

  onApplicationShutdown(): Promise<void> {
    return this.caller.close(this.shutdownMs);
  }
}

/** Returns a module that exports a remote provider for each of `providers`. @internal */
export function createPoolModule({
  imports = [],
  inject = [],
  useFactory,
  ...target
}: AsyncPoolOptions): DynamicModule {
  const optionsToken = Symbol('options of a pool');
  const pool = {
    provide: ProviderPool,
    useFactory: (options: ProviderPoolOptions, das?: Das, root?: DasModuleOptions) =>
      openPool(target, options, das, root),
    inject: [optionsToken, { token: Das, optional: true }, { token: DAS_OPTIONS, optional: true }],
  };
  const remotes = target.providers.map((provider) => ({
    provide: getRemoteToken(provider),
    useFactory: ({ caller }: ProviderPool) => createRemote(caller, provider),
    inject: [ProviderPool],
  }));
  const providers = [{ provide: optionsToken, useFactory, inject }, pool, ...remotes];
  return { module: class DasPoolModule {}, imports, providers, exports: remotes.map(({ provide }) => provide) };
}

async function openPool(
  { file, module, providers }: PoolModule,
  { startMs, shutdownMs = defaultShutdownMs, ...options }: ProviderPoolOptions,
  das: Das | undefined,
  root: DasModuleOptions | undefined,
): Promise<ProviderPool> {
  if ((startingModule.getStore() ?? Reflect.get(globalThis, workerModuleKey)) === module.name)
    throw new Error(
      `${module.name} runs in the workers of a pool, so it must not register that pool again. ` +
        'Move DasModule.registerPool to the module that injects the remote providers',
    );
  if (das === undefined) throw new Error('DasModule.registerPool needs DasModule.forRoot() in the root module');
  const source = { file: findModuleFile(file), nestModule: module.name };
  const caller = root?.local
    ? await startingModule.run(module.name, () => LocalCaller.create(module))
    : Das.getConnection(das).openPool(source, options).caller;
  const names = providers.map(({ name }) => name);
  return new ProviderPool(caller, shutdownMs, () => caller.start(names, startMs));
}
