/* Calls the providers of a Nest module in an application context. Workers use it, and so do tests without a cluster. */
import type * as Common from '@nestjs/common';
import type * as Core from '@nestjs/core';

/** The packages of Nest. They are passed in, because a worker must use the copies that the user's module imports. */
export interface NestPackages {
  readonly core: Pick<typeof Core, 'ContextIdFactory' | 'ModulesContainer' | 'NestFactory'>;
  readonly common: Pick<typeof Common, 'HttpException'>;
}

/** The property of a thrown `HttpException` with the names of its class and of the classes that this one extends. */
export const httpClassesKey = 'httpExceptionClasses';

/** Separates the class of a provider from its method in the name of a call, such as `Thumbnails.make`. */
export const joinCallName = (provider: string, method: string): string => `${provider}.${method}`;

export class ProviderHost {
  constructor(
    private readonly nest: NestPackages,
    private readonly context: Common.INestApplicationContext,
  ) {}

  /** Calls a method. A provider with a request scope gets a new instance for each call. @throws TypeError; the error of the method. */
  async call(name: string, args: readonly unknown[]): Promise<unknown> {
    const [provider = '', method = ''] = name.split(/\.(.*)/s);
    const instance = await this.#resolve(provider);
    const run: unknown = Reflect.get(instance, method);
    if (typeof run !== 'function') throw new TypeError(`the provider ${provider} has no method ${method}`);
    try {
      return await Reflect.apply(run, instance, args);
    } catch (thrown) {
      if (thrown instanceof this.nest.common.HttpException) Reflect.set(thrown, httpClassesKey, listClassNames(thrown));
      throw thrown;
    }
  }

  /** Runs the hooks for the shutdown. */
  close(): Promise<void> {
    return this.context.close();
  }

  /** A class cannot travel to a worker, so its name stands for it. That name must be unique. */
  async #resolve(name: string): Promise<object> {
    const { ContextIdFactory, ModulesContainer } = this.nest.core;
    const wrappers = [...this.context.get(ModulesContainer).values()].flatMap(({ providers }) => [
      ...providers.values(),
    ]);
    const found = wrappers.filter(({ token }) => typeof token === 'function' && token.name === name);
    const [wrapper] = found;
    if (wrapper === undefined)
      throw new TypeError(`the module of the pool has no provider ${name}; add it to its providers`);
    if (found.some(({ token }) => token !== wrapper.token))
      throw new TypeError(
        `the module of the pool has two different providers named ${name}; rename one of the classes`,
      );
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
