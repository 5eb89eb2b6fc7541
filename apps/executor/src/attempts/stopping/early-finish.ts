import { type Cancel, type Clock, withTimeout } from '@das/kernel';
import type { Exit } from '@das/sandbox';
import type { PooledWorker, RuntimeWorker, WorkSink } from '@das/workers';

/** Time in which a worker sends its finished results, although an item still runs (ms). Workers do this every 250 ms. */
const reportMs = 400;
/**
 * The same time for items that overlap (ms). Their worker holds all results behind a running item until the report. It then completes the run
 * itself, so only a blocked worker uses this time.
 */
const overlapReportMs = 2_000;

/** Time by which the SIGTERM of a node can follow that of its worker (ms). */
const shutdownLagMs = 1_000;

type Permits = { readonly wait: WorkSink['waitForStart'] };
type StoppableWorker = Pick<RuntimeWorker, 'requestStop' | 'cutRun'>;

/** The attempt was stopped, and has nothing that it can commit. */
export class NothingFinishedError extends Error {
  constructor() {
    super('it was stopped');
  }
}

/** Ends the run of a map part before its last item, and keeps the items that have finished (ADR 5). */
export class EarlyFinish {
  #cutAtMs = Number.POSITIVE_INFINITY;
  #worker: StoppableWorker | undefined;
  #overlaps = false;
  #awaitedPermits = 0;
  #hasBegun = false;
  #onRequest: (() => void) | undefined;
  readonly #timers: Cancel[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly haltsSoon = false,
  ) {}

  get isRequested(): boolean {
    return this.#cutAtMs < Number.POSITIVE_INFINITY;
  }

  /** Whether the worker runs no item, because it waits for the permit to start one. */
  get awaitsPermit(): boolean {
    return this.#awaitedPermits > 0 && !this.#overlaps;
  }

  /** Must be called when the worker gets the items. With `overlaps`, it runs several at once. */
  open(worker: StoppableWorker, overlaps: boolean): void {
    this.#worker = worker;
    this.#overlaps = overlaps;
    this.#hasBegun = true;
  }

  /**
   * Lets the running items end for `graceMs`. Without it, ends the run at once. A further call can only shorten the time. Returns false if
   * no item has begun.
   */
  request(graceMs: number | undefined): boolean {
    this.#onRequest?.();
    const worker = this.#worker;
    const lastMs = this.#overlaps ? overlapReportMs : reportMs;
    const [runMs, sendMs] = graceMs === undefined ? [0, 0] : [Math.max(0, graceMs - reportMs), lastMs];
    const cutAtMs = this.clock.monotonic() + runMs + sendMs;
    if (worker === undefined || cutAtMs >= this.#cutAtMs) return this.#hasBegun;
    this.#cutAtMs = cutAtMs;
    worker.requestStop('finish');
    const report = (): void => {
      worker.requestStop('report');
      // The time counts from here, because a busy node fires the first timer late.
      this.#timers.push(this.clock.callAfter(sendMs, () => worker.cutRun()));
    };
    this.#timers.push(this.clock.callAfter(runMs, report));
    this.#cutIfIdle();
    return true;
  }

  /** Resolves with whether a request has arrived during the run, or arrives within `waitMs`. */
  async waitForRequest(waitMs: number): Promise<boolean> {
    if (this.isRequested) return true;
    const requested = new Promise<boolean>((resolve) => {
      this.#onRequest = () => resolve(true);
    });
    return withTimeout(this.clock, waitMs, requested, () => false);
  }

  /** Slurm and systemd signal all processes, one after the other. A worker that dies of this has not crashed. */
  async isShutdown({ signal }: Exit): Promise<boolean> {
    return signal === 'SIGTERM' && this.waitForRequest(shutdownLagMs);
  }

  /** Ends the worker after its commit was prepared. With `halt: soon`, what its items left running lives on. */
  async end(worker: PooledWorker): Promise<void> {
    if (this.haltsSoon && worker.loaded) worker.retire();
    await worker.cancel();
  }

  /** Returns permits that no longer arrive after the request. */
  withhold(permits: Permits): Permits {
    const wait: Permits['wait'] = async () => {
      this.#awaitedPermits += 1;
      this.#cutIfIdle();
      const permit = await permits.wait();
      if (this.isRequested) return new Promise<never>(() => undefined);
      this.#awaitedPermits -= 1;
      return permit;
    };
    return { wait };
  }

  /** Such a worker would wait for its permit until the end of the grace time, which can be endless. */
  #cutIfIdle(): void {
    if (this.isRequested && this.awaitsPermit) this.#timers.push(this.clock.callAfter(0, () => this.#worker?.cutRun()));
  }

  /** Must be called when the run has ended. */
  close(): void {
    this.#worker = undefined;
    for (const cancel of this.#timers.splice(0)) cancel();
  }
}
