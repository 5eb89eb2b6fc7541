import { type JobAccess, NotStartedError } from '@das/sandbox';
import { startLimitMs } from '@das/kernel';
import { countMissingWorkers, countStandbyWorkers, takenMs } from '../core/pool-plan.js';
import type { GpuAllocator } from './gpu-allocator.js';
import type { PooledWorker } from './pooled-worker.js';
import { type StartOptions, startWorker, withStartupError } from './start-worker.js';

export interface PoolOptions extends StartOptions {
  readonly slots: number;
  /** The GPUs of the node. @default none */
  readonly gpus?: GpuAllocator;
  /** Number of fresh workers to keep while no further job is expected. @default slots */
  readonly atRest?: number;
  /** Time to wait before the pool replaces a fresh worker that a part has taken (ms). @default {@link takenMs} */
  readonly takenMs?: number;
}

/** How the workers of one job start. */
export interface OwnStart extends Partial<Pick<StartOptions, 'runtime' | 'launcher' | 'hasOwnAccount'>> {
  /** Returns whether the starting worker waits for a file of the submitter. */
  readonly isWaiting?: (() => boolean) | undefined;
  /** Variables that the interpreter reads only at its start. */
  readonly variables?: StartOptions['variables'];
  /** Replaces the time limit of the start (ms). */
  readonly readyMs?: number;
}

/** The running workers of a pool. */
export interface RunningWorkers {
  readonly all: Set<PooledWorker>;
  closed: boolean;
  readonly onExit: (worker: PooledWorker) => void;
}

/** The consecutive failed starts of workers. */
export interface StartFailures {
  /** Time between the first and the last of them (ms). */
  readonly forMs: number;
  /** The reason for the last one. */
  readonly error: Error;
}

/** A worker that is not ready after this time is killed, and its start counts as failed (ms). A wait for files does not count. */
const readyMs = startLimitMs;
const readyCheckMs = 1_000;

/** Starts the workers of one of the two groups of a pool: those with network access, or those without it. */
export class FreshWorkers {
  /** All workers that are being started. */
  readonly #launching = new Set<Promise<PooledWorker>>();
  /** The workers that are being started in advance, and that no job has taken yet. */
  readonly starting = new Set<Promise<PooledWorker>>();
  /** The last time at which a job needed a worker of this group, or was announced. */
  jobMs: number | undefined;
  /** Undefined if the last start has succeeded. */
  failures: (StartFailures & { readonly sinceMs: number }) | undefined;

  constructor(
    readonly network: boolean,
    private readonly options: PoolOptions,
    private readonly running: RunningWorkers,
  ) {}

  /** Number of fresh workers to keep. Workers with network access are kept only while more jobs that need the network are expected. */
  get standby(): number {
    const { slots, atRest = slots, clock } = this.options;
    const sinceJobMs = this.jobMs === undefined ? undefined : clock.monotonic() - this.jobMs;
    return countStandbyWorkers(slots, this.network ? 0 : atRest, sinceJobMs);
  }

  /** Returns how many workers to start in advance, if `fresh` workers are ready. */
  countMissing(fresh: number): number {
    return countMissingWorkers(this.standby, fresh, this.#launching.size, this.#countTaken());
  }

  #countTaken(): number {
    const sinceMs = this.options.clock.monotonic() - (this.options.takenMs ?? takenMs);
    const isTaken = ({ alive, takenAtMs }: PooledWorker): boolean =>
      alive && takenAtMs !== undefined && takenAtMs > sinceMs;
    return [...this.running.all].filter((worker) => worker.network === this.network && isTaken(worker)).length;
  }

  /** `own` replaces the options of the pool. @throws NotStartedError. */
  launch(access: JobAccess = {}, own: OwnStart = {}): Promise<PooledWorker> {
    const launching = this.#launchOne(access, own);
    this.#launching.add(launching);
    const settle = (error?: Error): void => {
      this.#launching.delete(launching);
      // The folders or the interpreter of one job can be the cause, and must not make the node unready.
      if ((access.folders ?? own.runtime ?? own.variables) !== undefined) return;
      const nowMs = this.options.clock.monotonic();
      const sinceMs = this.failures?.sinceMs ?? nowMs;
      this.failures = error && { sinceMs, forMs: nowMs - sinceMs, error };
    };
    launching.then(() => settle(), settle);
    return launching;
  }

  async #launchOne(access: JobAccess, own: OwnStart): Promise<PooledWorker> {
    const { all, onExit } = this.running;
    if (this.running.closed) throw new NotStartedError('the pool is closed');
    const worker = await startWorker({ ...this.options, ...own }, this.network, access);
    all.add(worker);
    if (this.running.closed) worker.kill();
    void worker.process.exited.then(() => onExit(worker));
    void worker.gone.then(() => all.delete(worker));
    let startingMs = 0;
    const cancel = this.options.clock.callEvery(readyCheckMs, () => {
      if (own.isWaiting?.() !== true && (startingMs += readyCheckMs) === (own.readyMs ?? readyMs)) worker.kill();
    });
    await withStartupError(worker, () => worker.runtime.ready).finally(cancel);
    return worker;
  }

  /** Resolves when no worker is being started. */
  async waitUntilIdle(): Promise<void> {
    await Promise.allSettled(this.#launching);
  }
}
