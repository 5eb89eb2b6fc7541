import type { RemoteProgress } from '@das/contracts';
import type { Clock } from '@das/kernel';

/** Measures for how long an attempt waits for the file service. Waits that overlap count once. */
export class WaitMeter {
  readonly #startedMs: number;
  #open = 0;
  #sinceMs = 0;
  #waitedMs = 0;

  constructor(private readonly clock: Pick<Clock, 'monotonic'>) {
    this.#startedMs = clock.monotonic();
  }

  measure<T>(waiting: Promise<T>): Promise<T> {
    if (this.#open++ === 0) this.#sinceMs = this.clock.monotonic();
    return waiting.finally(() => {
      if (--this.#open === 0) this.#waitedMs += this.clock.monotonic() - this.#sinceMs;
    });
  }

  read(): Pick<RemoteProgress, 'elapsedMs' | 'waitedMs'> {
    const nowMs = this.clock.monotonic();
    const waitedMs = this.#waitedMs + (this.#open > 0 ? nowMs - this.#sinceMs : 0);
    return { elapsedMs: Math.round(nowMs - this.#startedMs), waitedMs: Math.round(waitedMs) };
  }
}
