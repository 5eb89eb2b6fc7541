/*
 * Keeps the timers of `@nestjs/schedule` and the events of `@nestjs/event-emitter` from behaving differently in a worker than in the
 * application. Both packages are optional, so their providers are known by the names of their classes.
 */
import type { DynamicModule, Type } from '@nestjs/common';
import type { ModulesContainer } from '@nestjs/core';

/** The methods of an application context that run without a call. Each is named like `Reports.clean`. */
export interface Background {
  readonly hasScheduler: boolean;
  readonly hasEmitter: boolean;
  readonly timers: readonly string[];
  /** An event with a symbol as its name is omitted. */
  readonly listeners: ReadonlyArray<{ readonly method: string; readonly event: string | readonly string[] }>;
}

/** The members of `EventEmitter2` that the guard uses. */
interface Emitter {
  prependListener(event: string | readonly string[], listener: () => void): void;
  prependAny(listener: (event: unknown) => void): void;
  listeners(event: unknown): unknown[];
  listenersAny(): unknown[];
}

type CreateError = (message: string) => Error;

/** Nest has loaded `reflect-metadata`. */
const readMetadata = (key: string, method: unknown): unknown =>
  (Reflect as unknown as { getMetadata(key: string, target: unknown): unknown }).getMetadata(key, method);

const listWrappers = (modules: ModulesContainer) =>
  [...modules.values()].flatMap(({ providers, controllers }) => [...providers.values(), ...controllers.values()]);

const findWrappers = (modules: ModulesContainer, name: string) =>
  listWrappers(modules).filter(({ token }) => typeof token === 'function' && token.name === name);

/** Returns the methods of all providers, by their names. It needs no instances, so it also works while Nest creates them. */
function listMethods(modules: ModulesContainer): Map<string, unknown> {
  const methods = new Map<string, unknown>();
  for (const type of new Set(listWrappers(modules).flatMap(({ token, metatype }) => [token, metatype]))) {
    let owner = typeof type === 'function' ? (type.prototype as object | null | undefined) : undefined;
    for (; owner && owner !== Object.prototype; owner = Object.getPrototypeOf(owner) as object | null)
      for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner)))
        if (typeof value === 'function') methods.getOrInsert(`${(type as Type).name}.${key}`, value);
  }
  return methods;
}

export function describeBackground(modules: ModulesContainer): Background {
  const methods = [...listMethods(modules)];
  const listeners = methods.flatMap(([method, value]) => {
    const found = (readMetadata('EVENT_LISTENER_METADATA', value) ?? []) as Array<{ event: string | string[] }>;
    const named = found.filter(({ event }) => [event].flat().every((part) => typeof part === 'string'));
    return named.map(({ event }) => ({ method, event }));
  });
  return {
    hasScheduler: findWrappers(modules, 'SchedulerRegistry').length > 0,
    hasEmitter: findWrappers(modules, 'EventSubscribersLoader').length > 0,
    timers: methods.filter(([, value]) => readMetadata('SCHEDULER_TYPE', value) !== undefined).map(([name]) => name),
    listeners,
  };
}

/** Guards one application context of a worker. Nest calls its hooks before and after those of the user's modules. */
class BackgroundGuard {
  #isServing = false;

  constructor(
    private readonly modules: ModulesContainer,
    private readonly application: Background,
    private readonly createError: CreateError,
  ) {}

  /** @throws Fail if a timer or a listener would run nowhere. */
  onModuleInit(): void {
    const own = describeBackground(this.modules);
    this.#checkTimers(own);
    this.#checkListeners(own);
    this.#stopTimers();
    if (this.application.hasEmitter)
      for (const { instance } of findWrappers(this.modules, 'EventEmitter'))
        this.#guardEvents(instance as Emitter, own);
  }

  /** The hooks of a provider also run in the application, so the events that they emit are not lost. */
  setServing(isServing: boolean): void {
    this.#isServing = isServing;
  }

  #checkTimers(own: Background): void {
    const { hasScheduler, timers } = this.application;
    const lost = own.timers.find((name) => (hasScheduler ? !timers.includes(name) : own.hasScheduler));
    if (lost !== undefined)
      throw this.createError(
        `the timer ${lost} would never run, because workers run no timers. Provide it in a module of the application, with ScheduleModule.forRoot(), and let it call the pool`,
      );
  }

  #checkListeners(own: Background): void {
    if (own.hasEmitter || !this.application.hasEmitter) return;
    const lost = own.listeners.find(({ method }) => !this.application.listeners.some((one) => one.method === method));
    if (lost !== undefined)
      throw this.createError(
        `the listener ${lost.method} would never run, because the events of the application do not reach its workers. Provide it in a module of the application, and let it call the pool`,
      );
  }

  #stopTimers(): void {
    for (const { instance } of findWrappers(this.modules, 'SchedulerOrchestrator'))
      Object.assign(instance as object, { onApplicationBootstrap: () => undefined });
    const refuse = (name: string): never => {
      throw this.createError(
        `the code adds the timer ${name} to the SchedulerRegistry, so it would run once in each worker. Add it in a provider that only the application has`,
      );
    };
    for (const { instance } of findWrappers(this.modules, 'SchedulerRegistry'))
      Object.assign(instance as object, { addCronJob: refuse, addInterval: refuse, addTimeout: refuse });
  }

  #guardEvents(emitter: Emitter, own: Background): void {
    const refuse = (event: unknown, reason: string): void => {
      if (!this.#isServing) return;
      throw this.createError(
        `the code emits the event ${String(event)}, but ${reason}, and events do not reach the application. Add the listener to the module of the pool, or emit the event in the application after the call or the job`,
      );
    };
    // The emitter itself decides which events fit a pattern with wildcards.
    for (const { method, event } of this.application.listeners)
      if (!own.listeners.some((one) => one.method === method))
        emitter.prependListener(event, () => refuse(event, `the worker lacks its listener ${method}`));
    // The application can also add a listener at any time, as a route with `@Sse` does.
    emitter.prependAny((event) => {
      if (emitter.listeners(event).length + emitter.listenersAny().length === 1)
        refuse(event, 'the worker has no listener for it');
    });
  }
}

/** Returns the root module of a worker's context: `module`, with the guards. `container` is the class that the user's Nest exports. */
export function guardBackground(
  module: Type,
  container: Type<ModulesContainer>,
  application: Background,
  createError: CreateError,
): DynamicModule {
  const first = {
    provide: BackgroundGuard,
    useFactory: (modules: ModulesContainer) => new BackgroundGuard(modules, application, createError),
    inject: [container],
  };
  const last = {
    provide: Symbol('the last provider to start'),
    useFactory: (guard: BackgroundGuard) => ({
      onApplicationBootstrap: () => guard.setServing(true),
      onModuleDestroy: () => guard.setServing(false),
    }),
    inject: [BackgroundGuard],
  };
  // Nest starts global modules first, and the root module last.
  const guards = { module: class DasGuardModule {}, global: true, providers: [first], exports: [BackgroundGuard] };
  return { module: class DasWorkerModule {}, imports: [guards, module], providers: [last] };
}
