import type { Cancel, Clock } from '@das/kernel';

/** The pause doubles between these values (ms). */
const pauseMsMin = 250;
const pauseMsMax = 10_000;
/** After this number of pauses in a row, the module is considered broken. */
const roundsMax = 3;

/** Each failed load of the module costs a new worker. So a pool waits for a growing time before it sends further calls. */
export class LoadPauses {
  #rounds = 0;
  #cancel: Cancel | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly onEnd: () => void,
  ) {}

  get isPausing(): boolean {
    return this.#cancel !== undefined;
  }

  /** Workers that fail during the same pause count once. Returns whether the module is considered broken. */
  countFailure(): boolean {
    if (!this.isPausing) {
      const pauseMs = Math.min(pauseMsMin * 2 ** this.#rounds, pauseMsMax);
      this.#cancel = this.clock.callAfter(pauseMs, () => this.#end());
      this.#rounds += 1;
    }
    return this.#rounds >= roundsMax;
  }

  /** Must be called when a worker has run a call, and when the pool is closed. */
  reset(): void {
    this.#rounds = 0;
    if (this.isPausing) this.#end();
  }

  #end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.onEnd();
  }
}
