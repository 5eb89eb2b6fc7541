/* Calls the providers of a Nest module in an application context. Workers use it, and so do tests without a cluster. */
import type * as Common from '@nestjs/common';
import type * as Core from '@nestjs/core';

/** The packages of Nest. They are passed in, because a worker must use the copies that the user's module imports. */
export interface NestPackages {
  readonly core: Pick<typeof Core, 'ContextIdFactory' | 'ModulesContainer' | 'NestFactory'>;
  readonly common: Pick<typeof Common, 'HttpException'>;
}

/** The record that Nest keeps for a provider. */
interface Wrapper {
  readonly token: Common.InjectionToken;
  readonly isTransient: boolean;
  isDependencyTreeStatic(): boolean;
}

/** The property of a thrown `HttpException` with the names of its class and of the classes that this one extends. */
export const httpClassesKey = 'httpExceptionClasses';

/** Separates the class of a provider from its method in the name of a call, such as `Thumbnails.make`. */
export const joinCallName = (provider: string, method: string): string => `${provider}.${method}`;

/**
 * The injection token with which the module of a pool chooses the logger of its workers.
 * @example providers: [{ provide: WORKER_LOGGER, useValue: new ConsoleLogger({ json: true, logLevels: ['log'] }) }]
 */
export const WORKER_LOGGER = Symbol.for('das-node.pool.logger');

export class ProviderHost {
  constructor(
    private readonly nest: NestPackages,
    private readonly context: Common.INestApplicationContext,
  ) {}

  /** Calls a method. A provider with a request scope gets a new instance for each call. @throws TypeError; the error of the method. */
  async call(name: string, args: readonly unknown[]): Promise<unknown> {
    const [provider = '', method = ''] = name.split(/\.(.*)/s);
    const instance = await this.#resolve(this.#find(provider));
    const run: unknown = Reflect.get(instance, method);
    if (typeof run !== 'function') throw new TypeError(`the provider ${provider} has no method ${method}`);
    try {
      return await Reflect.apply(run, instance, args);
    } catch (thrown) {
      if (thrown instanceof this.nest.common.HttpException) Reflect.set(thrown, httpClassesKey, listClassNames(thrown));
      throw thrown;
    }
  }

  /** Creates no instance. @throws TypeError if a provider is missing or ambiguous. */
  checkProviders(names: readonly string[]): void {
    for (const name of names) this.#find(name);
  }

  /** Returns the logger that the module provides as {@link WORKER_LOGGER}. @throws TypeError if it is no logger. */
  async findLogger(): Promise<Common.LoggerService | undefined> {
    const wrapper = this.#listProviders().find(({ token }) => token === WORKER_LOGGER);
    if (wrapper === undefined) return undefined;
    const logger = Object(await this.#resolve(wrapper)) as Common.LoggerService;
    if ((['log', 'warn', 'error'] as const).every((level) => typeof logger[level] === 'function')) return logger;
    throw new TypeError('the provider WORKER_LOGGER must be a LoggerService, with the methods log, warn and error');
  }

  /** Runs the hooks for the shutdown. */
  close(): Promise<void> {
    return this.context.close();
  }

  /** A class cannot travel to a worker, so its name stands for it. That name must be unique. */
  #find(name: string): Wrapper {
    const found = this.#listProviders().filter(({ token }) => typeof token === 'function' && token.name === name);
    const [wrapper] = found;
    if (wrapper === undefined)
      throw new TypeError(`the module of the pool has no provider ${name}; add it to its providers`);
    if (found.some(({ token }) => token !== wrapper.token))
      throw new TypeError(
        `the module of the pool has two different providers named ${name}; rename one of the classes`,
      );
    return wrapper;
  }

  #listProviders(): Wrapper[] {
    const modules = this.context.get(this.nest.core.ModulesContainer);
    return [...modules.values()].flatMap(({ providers }) => [...providers.values()]);
  }

  async #resolve(wrapper: Wrapper): Promise<object> {
    const { ContextIdFactory } = this.nest.core;
    const isShared = wrapper.isDependencyTreeStatic() && !wrapper.isTransient;
    return isShared
      ? this.context.get<object>(wrapper.token)
      : this.context.resolve<object>(wrapper.token, ContextIdFactory.create(), { strict: false });
  }
}

function listClassNames(value: object): string[] {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === null ? [] : [prototype.constructor.name, ...listClassNames(prototype)];
}
