import type { Cancel, Clock } from '@das/kernel';
import type { PooledWorker, RuntimeWorker } from '@das/workers';
import type { StartPermits } from './start-times.js';

/** Time in which a worker sends its finished results, although an item still runs (ms). Workers do this every 250 ms. */
const reportMs = 400;

/** The attempt was stopped, and has nothing that it can commit. */
export class NothingFinishedError extends Error {
  constructor() {
    super('it was stopped');
  }
}

/** Ends the run of a map part before its last item, and keeps the items that have finished (ADR 99). */
export class EarlyFinish {
  #cutAtMs = Number.POSITIVE_INFINITY;
  #worker: RuntimeWorker | undefined;
  #hasBegun = false;
  readonly #timers: Cancel[] = [];

  constructor(private readonly clock: Clock) {}

  get isRequested(): boolean {
    return this.#cutAtMs < Number.POSITIVE_INFINITY;
  }

  /** Must be called when the worker gets the items. */
  open(worker: RuntimeWorker): void {
    this.#worker = worker;
    this.#hasBegun = true;
  }

  /**
   * Lets the running items end for `graceMs`. Without it, ends the run at once. A further call can only shorten the time. Returns false if
   * no item has begun.
   */
  request(graceMs: number | undefined): boolean {
    const worker = this.#worker;
    const waitMs = graceMs === undefined ? 0 : Math.max(graceMs, reportMs);
    if (worker === undefined || this.clock.monotonic() + waitMs >= this.#cutAtMs) return this.#hasBegun;
    this.#cutAtMs = this.clock.monotonic() + waitMs;
    worker.requestStop('finish');
    this.#timers.push(
      this.clock.callAfter(Math.max(0, waitMs - reportMs), () => worker.requestStop('report')),
      this.clock.callAfter(waitMs, () => worker.cutRun()),
    );
    return true;
  }

  /** Ends the worker after its commit was prepared. With `halt: soon`, what its items left running lives on. */
  async end(worker: PooledWorker, haltsSoon: boolean): Promise<void> {
    if (haltsSoon && worker.loaded) worker.retire();
    await worker.cancel();
  }

  /** Returns permits that no longer arrive after the request. */
  withhold(permits: Pick<StartPermits, 'wait'>): Pick<StartPermits, 'wait'> {
    const never = (): Promise<never> => new Promise(() => undefined);
    return { wait: () => permits.wait().then((permit) => (this.isRequested ? never() : permit)) };
  }

  /** Must be called when the run has ended. */
  close(): void {
    this.#worker = undefined;
    for (const cancel of this.#timers.splice(0)) cancel();
  }
}
