import { SystemClock } from '@das/platform/clock';
import { Inject, Injectable, Logger, Module, type OnModuleDestroy } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';

/** Time after which the shutdown reports a listener for which it still waits (ms). */
const noticeMs = 10_000;

interface RunningListener {
  readonly subject: string;
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

/** Stops the listeners of `@OnJobEnded()` before any shutdown hook of the user, because a running handler still needs its providers. */
@Injectable()
export class RunningListeners implements OnModuleDestroy {
  readonly #clock = new SystemClock();
  readonly #log = new Logger('OnJobEnded');
  readonly #listeners: RunningListener[] = [];

  /** Nest destroys modules by their priority and their distance from the root module, and has no earlier hook. It sorts them after this call. */
  constructor(@Inject(ModulesContainer) modules: ModulesContainer) {
    for (const module of modules.values().filter(({ providers }) => providers.has(RunningListeners))) {
      module.distance = -1;
      // Nest would raise the priority, because a global module depends on this one.
      Object.defineProperty(module, 'hooksPriority', { get: () => -1, set: () => undefined });
    }
  }

  add(listener: RunningListener): void {
    this.#listeners.push(listener);
  }

  /** The wait has no limit, because a handler that is abandoned would run again in another replica. */
  async onModuleDestroy(): Promise<void> {
    await Promise.all(this.#listeners.splice(0).map((listener) => this.#stop(listener)));
  }

  async #stop({ subject, stop, ended }: RunningListener): Promise<void> {
    stop.abort();
    const cancel = this.#clock.callAfter(noticeMs, () =>
      this.#log.warn(`${subject} has not finished within ${noticeMs / 1_000} s; the shutdown continues to wait for it`),
    );
    await ended.finally(cancel);
  }
}

/** A module of its own, because `DasModule` must stay the first to start and the last to close. */
@Module({ providers: [RunningListeners], exports: [RunningListeners] })
export class RunningListenersModule {}
