import type { LimitKind, PooledWorker, RunResult, RuntimeWorker, Work, WorkerPosition } from '@das/workers';
import type { Interruption } from '@das/executor-core';
import type { Cancel, Clock } from '@das/kernel';

/** The reason why the executor stopped a worker. */
export type StopReason = 'importing' | 'stuck' | 'aborted' | LimitKind;

/** Minimum timeout for the import of a script (ms). The timeout of a job can be shorter, because it is chosen for the run time of an item. */
export const importMsMin = 60_000;
const checkMsMax = 1_000;
/** Time in which a stopped `split` can release what it has opened, such as a query on a server (ms). It allows a few requests. */
export const splitGraceMs = 2_000;

/** Stops the worker of one attempt when it reaches a time limit, and stores the reason. */
export class WorkerStopper {
  /** The aborted items that a worker with several running items gives up by itself. */
  readonly abortedItems = new Set<number>();
  #reason: StopReason | undefined;
  #item: number | undefined;
  #worker: PooledWorker | undefined;
  #isSplitting = false;

  constructor(
    private readonly clock: Clock,
    /** Maximum time without progress. Undefined: no limit. */
    private readonly timeoutMs: number | undefined,
    private readonly wallMs: number | undefined,
    /** Returns whether a remote worker waits for a file of the submitter. */
    private readonly isWaiting: () => boolean,
  ) {}

  get reason(): StopReason | undefined {
    return this.#reason ?? this.#worker?.exceeded?.limit;
  }

  /** Returns the item that has ended the worker. An item that has exceeded a limit can lie before the last position. */
  findSuspect({ item, startedUpTo }: WorkerPosition): Interruption['suspect'] {
    const known = this.#item ?? this.#worker?.exceeded?.item;
    return known ?? (startedUpTo === undefined ? item : 'any');
  }

  /** Sets the worker that runs the attempt. */
  setWorker(worker: PooledWorker | undefined): void {
    this.#worker = worker;
  }

  /** Stops the worker, and stores the reason. Further calls do not change the reason. Only `split` gets time to clean up. */
  stop(reason: StopReason, item?: number): void {
    if (this.#reason === undefined) this.#item = item;
    this.#reason ??= reason;
    if (this.#isSplitting) void this.#worker?.cancel(splitGraceMs);
    else this.#worker?.kill();
  }

  /** Awaits a run of `split`. If the run is given up, the script can clean up before its worker ends. */
  async guardSplit(worker: PooledWorker, running: Promise<RunResult>): Promise<RunResult> {
    this.#isSplitting = true;
    try {
      const end = await running;
      if (this.#reason === undefined || end.kind === 'gone') return end;
      // A script that was stopped at a limit can still return, but its items are then incomplete.
      return { kind: 'gone', exit: await worker.process.exited };
    } catch (error) {
      await worker.cancel(splitGraceMs);
      throw error;
    } finally {
      this.#isSplitting = false;
    }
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

/** If the time between two checks exceeds the interval by this factor, the node and its workers were probably suspended. */
const suspensionFactor = 2;

/**
 * Pass this object to {@link watchProgress} to limit the time of an import. An import reports no progress, so the position of this object
 * never changes.
 */
const importing = { readPosition: () => ({ item: undefined, counter: 0 }), waitsForUs: false };

/**
 * Calls `stuck` once if the worker makes no progress for `timeoutMs`. Time does not count while the worker waits for this node, while
 * `isWaiting` returns true, or while the node is suspended.
 */
export function watchProgress(
  worker: Pick<RuntimeWorker, 'readPosition' | 'waitsForUs'>,
  clock: Clock,
  timeoutMs: number,
  onStuck: () => void,
  isWaiting = (): boolean => false,
): Cancel {
  let last = worker.readPosition();
  let since: number = clock.monotonic();
  let checkedMs = since;
  const checkMs = Math.min(checkMsMax, timeoutMs / 4);
  const cancel = clock.callEvery(checkMs, () => {
    const now = worker.readPosition();
    const nowMs = clock.monotonic();
    const gapMs = nowMs - checkedMs;
    checkedMs = nowMs;
    if (gapMs > suspensionFactor * checkMs) since += gapMs;
    const moved = now.item !== last.item || now.counter !== last.counter;
    if (moved || worker.waitsForUs || isWaiting()) {
      last = now;
      since = nowMs;
    } else if (nowMs - since >= timeoutMs) {
      cancel();
      onStuck();
    }
  });
  return cancel;
}

/** An item can exceed its limit by two checks: one until the executor sees its start, and one until it sees the excess. */
const checksPerLimit = 20;

/**
 * Calls `onExceeded` once if the worker stays at one item for `itemMs`. Code that reads items in advance can return their results together,
 * so it gets this time for each item that it has read and not answered. Time does not count while the worker waits for this node, or while
 * `isWaiting` returns true.
 */
export function watchItemTime(
  worker: Pick<RuntimeWorker, 'readPosition' | 'waitsForUs'>,
  clock: Clock,
  itemMs: number,
  onExceeded: (item: number | undefined) => void,
  isWaiting: () => boolean,
): Cancel {
  let last = worker.readPosition();
  let checkedMs: number = clock.monotonic();
  let ranMs = 0;
  const cancel = clock.callEvery(Math.min(checkMsMax, itemMs / checksPerLimit), () => {
    const position = worker.readPosition();
    const { item, startedUpTo = 0 } = position;
    const nowMs = clock.monotonic();
    // After a failure, a command starts again with fewer items. The time of the failed process was not the time of its first item.
    if (item !== last.item || startedUpTo < (last.startedUpTo ?? 0)) ranMs = 0;
    else if (!worker.waitsForUs && !isWaiting()) ranMs += nowMs - checkedMs;
    last = position;
    checkedMs = nowMs;
    const running = Math.max(1, startedUpTo - (item ?? startedUpTo));
    if (ranMs < itemMs * running) return;
    cancel();
    onExceeded(running === 1 ? item : undefined);
  });
  return cancel;
}
