import { type Cancel, type Clock, type DurationMs, type EpochMs, toDurationMs, toEpochMs } from '@das/kernel';
import { VirtualTime } from '@das/memberlist/testing';

/**
 * A clock that a test advances. Timers fire in the order of their due times. If several timers have the same due time, they fire in the
 * order in which they were set.
 */
export class FakeClock implements Clock {
  readonly #time = new VirtualTime();

  /** `startMs` is the initial value of {@link now}. */
  constructor(private readonly startMs = 1_700_000_000_000) {}

  now(): EpochMs {
    return toEpochMs(this.startMs + this.#time.now);
  }

  monotonic(): DurationMs {
    return toDurationMs(this.#time.now);
  }

  callAfter(after: number, fire: () => void): Cancel {
    return this.#time.callAfter(after, fire);
  }

  callEvery(every: number, fire: () => void): Cancel {
    let cancel: Cancel;
    const again = (): void => {
      // The interval is at least 1 ms. With 0 ms, `advance` would never return.
      cancel = this.callAfter(Math.max(1, every), () => {
        again();
        fire();
      });
    };
    again();
    return () => cancel();
  }

  /** Number of pending timers. A test can check that it is 0 at the end, which means that no timer was forgotten. */
  get pending(): number {
    return this.#time.pending;
  }

  /**
   * Advances the clock by `ms` and fires all timers that become due. This includes new timers that are set during the call. If the callback
   * of a timer throws an error, `advance` throws it too, and the remaining timers stay set.
   */
  advance(ms: number): void {
    this.#time.advance(ms);
  }

  /** Like {@link advance}, but also runs pending promises and immediates: before the first timer, after each timer and at the end. */
  async advanceAsync(ms: number): Promise<void> {
    const target = this.#time.now + ms;
    do await flushPromises();
    while (this.#time.fireNext(target));
    this.#time.advanceTo(target);
  }

  /** Fires one timer after the other until `isDone` returns true. The promises that a timer resolves continue before the next timer. */
  async advanceUntil(isDone: () => boolean): Promise<void> {
    while (!isDone() && this.#time.fireNext()) await flushPromises();
  }
}

/** Resolves when all pending callbacks of promises have run, including the callbacks that they add. */
export const flushPromises = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
