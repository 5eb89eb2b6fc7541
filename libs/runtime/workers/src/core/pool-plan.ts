/** A worker that runs no part. */
export interface IdleWorker<Id> {
  readonly id: Id;
  /**
   * The job and generation for which the worker has already run, or the key of the jobs that share it. The worker is then "bound", and
   * never used for anything else. Undefined for a fresh worker.
   */
  readonly binding: string | undefined;
  readonly idleSinceMs: number;
  /** Replaces {@link boundIdleMs} for this worker. */
  readonly keepMs?: number | undefined;
  /** The share of a slot that the worker has used. @default 1 */
  readonly share?: number | undefined;
  /** The user of its last job. */
  readonly owner?: string | undefined;
}

/** Time after which an unused bound worker is stopped (ms). */
export const boundIdleMs = 10_000;
/** The same for a shared worker (ms). It has an end, because old code must not keep its timers and passwords. */
export const sharedIdleMs = 300_000;

/** Returns how many idle workers a runtime keeps, in slots. Memory normally limits them first, so this number only bounds the processes. */
export const countIdleMax = (slots: number): number => 2 * slots + 32;

/** Returns the most recently used worker with the same binding. If there is no such worker, returns a fresh one. */
export function pickWorker<Id>(idle: readonly IdleWorker<Id>[], binding: string): Id | undefined {
  const bound = sortNewestFirst(idle.filter((worker) => worker.binding === binding));
  return (bound[0] ?? idle.find((worker) => worker.binding === undefined))?.id;
}

/** Returns the bound workers that were idle for too long. */
export const listExpiredWorkers = <Id>(idle: readonly IdleWorker<Id>[], nowMs: number): Id[] =>
  idle
    .filter(({ binding, idleSinceMs, keepMs = boundIdleMs }) => binding !== undefined && nowMs - idleSinceMs >= keepMs)
    .map(({ id }) => id);

/**
 * Returns the bound workers beyond {@link countIdleMax}. Each user keeps the most recently used ones, and all users keep equally many if they
 * have enough. So one user with many different jobs cannot displace the workers of the others.
 */
export function listSurplusWorkers<Id>(idle: readonly IdleWorker<Id>[], slots: number): Id[] {
  const bound = idle.filter((worker) => worker.binding !== undefined);
  if (bound.length <= countIdleMax(slots)) return [];
  const sharesByOwner = new Map<string | undefined, number>();
  const ranked = sortNewestFirst(bound).map(({ id, owner, share = 1 }) => {
    const rank = (sharesByOwner.get(owner) ?? 0) + share;
    sharesByOwner.set(owner, rank);
    return { id, share, rank };
  });
  let used = 0;
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .filter(({ share }) => (used += share) > countIdleMax(slots))
    .map(({ id }) => id);
}

/** Time for which more jobs of a runtime are expected after one of its jobs has started (ms). */
export const expectedMs = 300_000;

/** Returns the number of fresh workers to keep ready: one per slot while more jobs are expected, and at most `atRest` at other times. */
export const countStandbyWorkers = (slots: number, atRest: number, sinceJobMs: number | undefined): number =>
  sinceJobMs !== undefined && sinceJobMs < expectedMs ? slots : Math.min(slots, atRest);

/**
 * Time to wait before the pool replaces a fresh worker that a part has taken (ms). The part probably runs for longer than this time, so its
 * slot needs no other worker yet. The start of a worker would take CPU time from the running parts.
 */
export const takenMs = 5_000;

/**
 * Returns the number of fresh workers to start. `taken` is the number of running workers that jobs have taken in the last {@link takenMs}.
 */
export const countMissingWorkers = (wanted: number, fresh: number, starting: number, taken: number): number =>
  Math.max(0, wanted - taken - fresh - starting);

/** Returns the fresh workers to stop if more than `wanted` are idle. */
export const listSurplusFreshWorkers = <Id>(idle: readonly IdleWorker<Id>[], wanted: number): Id[] =>
  idle
    .filter(({ binding }) => binding === undefined)
    .slice(wanted)
    .map(({ id }) => id);

const sortNewestFirst = <Id>(workers: readonly IdleWorker<Id>[]): IdleWorker<Id>[] =>
  [...workers].sort((a, b) => b.idleSinceMs - a.idleSinceMs);
