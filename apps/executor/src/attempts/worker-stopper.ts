import type { LimitKind, PooledWorker, Work } from '@das/workers';
import type { Cancel, Clock } from '@das/kernel';
import { watchItemTime } from './item-time-watch.js';
import { importing, watchProgress } from './progress-watch.js';

/** The reason why the executor stopped a worker. */
export type StopReason = 'importing' | 'stuck' | LimitKind;

/** Minimum timeout for the import of a script (ms). The timeout of a job can be shorter, because it is chosen for the run time of an item. */
const importMsMin = 60_000;

/** Stops the worker of one attempt when it reaches a time limit, and stores the reason. */
export class WorkerStopper {
  #reason: StopReason | undefined;
  #item: number | undefined;
  #worker: PooledWorker | undefined;

  constructor(
    private readonly clock: Clock,
    /** Maximum time without progress. Undefined: no limit. */
    private readonly timeoutMs: number | undefined,
    private readonly wallMs: number | undefined,
    /** Returns whether the worker waits for a file of a copy. */
    private readonly isWaiting: () => boolean,
  ) {}

  get reason(): StopReason | undefined {
    return this.#reason ?? this.#worker?.exceeded?.limit;
  }

  /** The item that has exceeded a limit, if it is known. The worker can be at a later item when it ends. */
  get item(): number | undefined {
    return this.#item ?? this.#worker?.exceeded?.item;
  }

  /** Sets the worker that runs the attempt. */
  setWorker(worker: PooledWorker | undefined): void {
    this.#worker = worker;
  }

  /** Kills the worker immediately, and stores the reason. Further calls do not change the reason. */
  stop(reason: StopReason, item?: number): void {
    if (this.#reason === undefined) this.#item = item;
    this.#reason ??= reason;
    this.#worker?.kill();
  }

  /** Maximum time of the import (ms). Infinity if the job has no timeout. */
  get importMs(): number {
    return Math.max(this.timeoutMs ?? Number.POSITIVE_INFINITY, importMsMin);
  }

  /** Limits the time of the import. */
  watchImport(): Cancel {
    return watchProgress(importing, this.clock, this.importMs, () => this.stop('importing'), this.isWaiting);
  }

  /** Limits the time without progress, and the time of each item or of the step. */
  watchRun(worker: PooledWorker, work: Work): Cancel {
    const { timeoutMs, wallMs } = this;
    const cancels: Cancel[] = [];
    if (timeoutMs !== undefined)
      cancels.push(watchProgress(worker.runtime, this.clock, timeoutMs, () => this.stop('stuck'), this.isWaiting));
    if (wallMs !== undefined) cancels.push(this.#watchTime(worker, work, wallMs));
    return () => cancels.forEach((cancel) => cancel());
  }

  #watchTime({ runtime }: PooledWorker, work: Work, wallMs: number): Cancel {
    const stop = (item?: number): void => this.stop('wall', item);
    if (work.kind !== 'map') return this.clock.callAfter(wallMs, stop);
    // A worker measures the items that run at once itself. It cannot do so while one of them blocks its event loop.
    const watch = work.overlap === undefined ? watchItemTime : watchProgress;
    return watch(runtime, this.clock, wallMs, stop, this.isWaiting);
  }

  /** Returns which cgroup limits the worker has hit since the last call. */
  async readLimitHits(): Promise<{ readonly memory: boolean; readonly processes: boolean }> {
    return (await this.#worker?.readLimitHits()) ?? { memory: false, processes: false };
  }
}
