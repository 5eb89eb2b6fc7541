import { SystemClock } from '@das/platform/clock';
import { Inject, Injectable, Logger, type OnApplicationBootstrap } from '@nestjs/common';
import { MetadataScanner, ModulesContainer } from '@nestjs/core';
import { Das } from '../das.js';
import { GroupSource } from './group-source.js';
import { type JobEndedHandler, JobEndedListener, type JobEndedSource, describeHandler } from './job-ended-listener.js';
import { checkGroups, parseOptions } from './job-ended-options.js';
import { registerHandlers } from './job-filters.js';
import { LocalConnection } from './local/local-connection.js';
import { ON_JOB_ENDED } from './on-job-ended.js';
import { RunningListeners } from './running-listeners.js';
import { StreamSource } from './stream-source.js';

type Methods = Record<string, JobEndedHandler['handle']>;

/** Finds the methods with `@OnJobEnded()`, and runs a listener for each of them while the application runs. */
@Injectable()
export class JobEndedHandlers implements OnApplicationBootstrap {
  readonly #clock = new SystemClock();
  readonly #log = new Logger('OnJobEnded');
  #handlers: JobEndedHandler[] | undefined;

  constructor(
    @Inject(Das) private readonly das: Das,
    @Inject(ModulesContainer) private readonly modules: ModulesContainer,
    @Inject(RunningListeners) private readonly running: RunningListeners,
  ) {
    // A hook of the user can submit a job before the listeners start.
    registerHandlers(das, () => (this.#handlers ??= this.#findHandlers()));
  }

  /** No listener starts unless all can, so that an application whose start has failed can exit. */
  async onApplicationBootstrap(): Promise<void> {
    const handlers = this.#findHandlers();
    this.#handlers = handlers;
    checkGroups(handlers);
    const listeners = handlers.map((handler) => {
      const stop = new AbortController();
      const source = this.#createSource(handler, stop.signal);
      const listener = new JobEndedListener(handler, source, stop.signal, this.#clock, this.#log);
      return { subject: describeHandler(handler), stop, listener };
    });
    await Promise.all(listeners.map(({ listener }) => listener.open()));
    for (const { listener, ...rest } of listeners) this.running.add({ ...rest, ended: listener.run() });
  }

  #createSource(handler: JobEndedHandler, signal: AbortSignal): JobEndedSource {
    const connection = Das.getConnection(this.das);
    if (connection instanceof LocalConnection) return connection.createEndedSource(signal);
    const context = { connection, handler, signal, log: this.#log };
    return handler.group === undefined ? new StreamSource(context) : new GroupSource(context, handler.group);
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
      throw new TypeError(`${handlers[0].label} has @OnJobEnded(), but its class has no single instance; ${hint}`);
    });
  }

  #listHandlers(instance: Methods): JobEndedHandler[] {
    const prototype = Object.getPrototypeOf(instance) as Methods | null;
    return new MetadataScanner().getAllMethodNames(prototype).flatMap((key) => {
      const metadata = Reflect.getMetadata(ON_JOB_ENDED, prototype![key]!) as { options: unknown } | undefined;
      if (metadata === undefined) return [];
      const label = `${instance.constructor.name}.${key}`;
      return { ...parseOptions(label, metadata.options), label, handle: (job) => instance[key]!(job) };
    });
  }
}
