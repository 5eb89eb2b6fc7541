import { withTimeout } from '@das/kernel';
import { SystemClock } from '@das/platform/clock';
import { Inject, Injectable, Logger, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { MetadataScanner, ModuleRef, ModulesContainer } from '@nestjs/core';
import { Das } from '../das.js';
import { type JobEndedHandler, JobEndedListener } from './job-ended-listener.js';
import { type CursorStore, ON_JOB_ENDED, type OnJobEndedOptions } from './on-job-ended.js';
import { DAS_OPTIONS, type DasModuleOptions } from './options.js';

/** Maximum time for which the shutdown waits for running handlers (ms). */
const shutdownMs = 10_000;

type Methods = Record<string, JobEndedHandler['handle']>;

/** Finds the methods with `@OnJobEnded()`, and runs a listener for each of them while the application runs. */
@Injectable()
export class JobEndedHandlers implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #clock = new SystemClock();
  readonly #log = new Logger('OnJobEnded');
  readonly #running: { readonly stop: AbortController; readonly ended: Promise<void> }[] = [];

  constructor(
    @Inject(Das) private readonly das: Das,
    @Inject(ModulesContainer) private readonly modules: ModulesContainer,
    @Inject(ModuleRef) private readonly providers: ModuleRef,
    @Inject(DAS_OPTIONS) private readonly options: DasModuleOptions,
  ) {}

  /** No listener starts unless all can, so that an application whose start has failed can exit. */
  async onApplicationBootstrap(): Promise<void> {
    if (this.options.local === true) return;
    const opened = await Promise.all(
      checkStores(this.#findHandlers()).map(async (handler) => {
        const stop = new AbortController();
        const listener = new JobEndedListener(handler, stop.signal, this.#clock, this.#log);
        return { stop, listener, jobs: await listener.open(this.das) };
      }),
    );
    for (const { stop, listener, jobs } of opened) this.#running.push({ stop, ended: listener.run(jobs) });
  }

  async onModuleDestroy(): Promise<void> {
    for (const { stop } of this.#running) stop.abort();
    await withTimeout(this.#clock, shutdownMs, Promise.all(this.#running.map(({ ended }) => ended)), () => {
      this.#log.warn(`a handler has not finished within ${shutdownMs / 1_000} s, so its cursor is not saved`);
      return [];
    });
  }

  #findHandlers(): JobEndedHandler[] {
    const wrappers = [...this.modules.values()].flatMap(({ providers, controllers }) => [
      ...providers.values(),
      ...controllers.values(),
    ]);
    // `useExisting` gives one instance a second wrapper.
    const instances = new Map(wrappers.map((wrapper) => [wrapper.instance, wrapper]));
    return [...instances].flatMap(([instance, wrapper]) => {
      const handlers = typeof instance === 'object' && instance !== null ? this.#listHandlers(instance as Methods) : [];
      if (handlers[0] === undefined || (wrapper.isDependencyTreeStatic() && !wrapper.isTransient)) return handlers;
      const hint = 'move the method to a provider that has the default scope and depends on no request';
      throw new TypeError(`${handlers[0].name} has @OnJobEnded(), but its class has no single instance; ${hint}`);
    });
  }

  #listHandlers(instance: Methods): JobEndedHandler[] {
    const prototype = Object.getPrototypeOf(instance) as Methods | null;
    return new MetadataScanner().getAllMethodNames(prototype).flatMap((key) => {
      const options = Reflect.getMetadata(ON_JOB_ENDED, prototype![key]!) as OnJobEndedOptions | undefined;
      if (options === undefined) return [];
      const name = `${instance.constructor.name}.${key}`;
      return { name, handle: (job) => instance[key]!(job), store: this.#findStore(name, options) };
    });
  }

  #findStore(name: string, options: OnJobEndedOptions): CursorStore | undefined {
    if (!('cursorStore' in options)) return undefined;
    // A class is undefined here if its file is part of a cycle of imports.
    const store = options.cursorStore && this.providers.get<CursorStore>(options.cursorStore, { strict: false });
    if (store && typeof store.load === 'function' && typeof store.save === 'function') return store;
    throw new TypeError(`the cursorStore of ${name} must be a provider with the methods load and save`);
  }
}

/** With a common cursor, the faster handler would make the slower one skip jobs after a restart. */
function checkStores(handlers: JobEndedHandler[]): JobEndedHandler[] {
  for (const { name, store } of handlers) {
    const users = handlers.filter((other) => store !== undefined && other.store === store);
    if (users[1]) throw new TypeError(`${name} and ${users[1].name} have the same cursorStore; give each its own`);
  }
  return handlers;
}
