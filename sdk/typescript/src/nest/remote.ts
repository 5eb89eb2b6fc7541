/* The object that an application injects in place of a provider that runs on the cluster. */
import * as common from '@nestjs/common';
import type { Caller } from '../pool/caller.js';
import { isError } from '../pool/error-values.js';
import type { PoolCallOptions } from '../types.js';
import { httpClassesKey, joinCallName } from './provider-host.js';

/** The class of a provider. It can be abstract, if the module provides it with `useClass`. */
export type ProviderClass<T = unknown> = abstract new (...args: never) => T;

/** The methods of a provider that runs on the cluster. Each of them returns a promise. */
export type Remote<T> = {
  readonly [Key in keyof T as T[Key] extends (...args: never) => unknown ? Key : never]: T[Key] extends (
    ...args: infer Args
  ) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

const tokens = new WeakMap<ProviderClass, symbol>();

/** Returns the injection token of `Remote<Provider>`, for `inject` of a factory, or to replace it in a test. */
export function getRemoteToken(provider: ProviderClass): symbol {
  return tokens.getOrInsertComputed(provider, () => Symbol(`Remote<${provider.name}> (see DasModule.registerPool)`));
}

/**
 * Injects an object whose methods call this provider on the cluster. The module must import `DasModule.registerPool` for it.
 * @example constructor(@InjectRemote(Thumbnails) private readonly thumbnails: Remote<Thumbnails>) {}
 */
export const InjectRemote = (provider: ProviderClass): PropertyDecorator & ParameterDecorator =>
  common.Inject(getRemoteToken(provider));

/** Nest and `await` look for these members in every provider. The hooks run in the workers, and never through a call. */
const absentMembers = new Set([
  'then',
  'toJSON',
  'onModuleInit',
  'onApplicationBootstrap',
  'onModuleDestroy',
  'beforeApplicationShutdown',
  'onApplicationShutdown',
]);

/** For each remote provider, a function that creates it again with further options. */
const factories = new WeakMap<object, (options: PoolCallOptions) => object>();

/** It is a proxy, because a method that is an arrow function exists only in an instance. @internal */
export function createRemote(caller: Caller, provider: ProviderClass, options: PoolCallOptions = {}): object {
  const call = (method: string, args: unknown[]): Promise<unknown> =>
    caller.call(joinCallName(provider.name, method), args, options).catch((thrown: unknown) => {
      throw restoreHttpException(thrown);
    });
  const remote = new Proxy(
    {},
    {
      get: (target, key): unknown =>
        typeof key === 'symbol' || key in target || absentMembers.has(key)
          ? Reflect.get(target, key)
          : (...args: unknown[]) => call(key, args),
    },
  );
  factories.set(remote, (given) => createRemote(caller, provider, { ...options, ...given }));
  return remote;
}

/**
 * Returns the same remote provider, whose calls fail as soon as the signal aborts. A call that has been sent may still run to its end.
 * An object that replaces the provider in a test is returned unchanged.
 * @example await withSignal(this.thumbnails, AbortSignal.timeout(5_000)).make(photo);
 */
export const withSignal = <T extends object>(remote: T, signal: AbortSignal): T =>
  (factories.get(remote)?.({ signal }) ?? remote) as T;

/**
 * Returns the same remote provider, whose calls belong to this tenant. It can be combined with {@link withSignal}.
 * @example await withTenant(this.thumbnails, user.company).make(photo);
 */
export const withTenant = <T extends object>(remote: T, tenant: string): T =>
  (factories.get(remote)?.({ tenant }) ?? remote) as T;

/** The list comes from a node, which can be hostile. */
const classesMax = 100;

/** Gives an exception the nearest class that Nest exports. It has kept its fields, so the filters send the same response. */
function restoreHttpException(thrown: unknown): unknown {
  const names: unknown = Reflect.get(Object(thrown) as object, httpClassesKey);
  if (!isError(thrown) || !Array.isArray(names)) return thrown;
  const classes = names
    .slice(0, classesMax)
    .map((name: unknown): unknown => typeof name === 'string' && Reflect.get(common, name));
  const nearest = classes.find((one) => typeof one === 'function' && one.prototype instanceof common.HttpException);
  Reflect.deleteProperty(thrown, httpClassesKey);
  // A registered class has been restored already.
  if (thrown instanceof common.HttpException) return thrown;
  return Object.setPrototypeOf(thrown, ((nearest ?? common.HttpException) as typeof common.HttpException).prototype);
}
