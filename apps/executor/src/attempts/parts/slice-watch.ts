import { blockedMs } from '@das/execution';
import type { Cancel, Clock } from '@das/kernel';
import type { RuntimeWorker } from '@das/workers';

const checkMs = 100;

/** A worker whose time slice has ended, and which has not moved for {@link blockedMs}. It starts no further item of its part. */
export interface Blockage {
  /** The end of the items that the worker has begun. */
  readonly begunUpTo: number;
  /** The time of the last check before the worker's last move. So no time of the blocking item counts for the items before it. */
  readonly sinceMs: number;
}

/**
 * Calls `onBlocked` regularly while an item blocks the worker after its time slice of `runMs`. Must be called before the worker gets the
 * part. The slice counts from the time at which the worker shows that it has begun, so it never ends earlier here than in the worker.
 */
export function watchSlice(
  worker: Pick<RuntimeWorker, 'readPosition' | 'waitsForUs'>,
  clock: Clock,
  runMs: number,
  onBlocked: (blockage: Blockage) => void,
): Cancel {
  const before = worker.readPosition().counter;
  let last: ReturnType<RuntimeWorker['readPosition']> | undefined;
  let sliceEndMs: number | undefined;
  let sinceMs = 0;
  return clock.callEvery(checkMs, () => {
    const nowMs = clock.monotonic();
    const position = worker.readPosition();
    const { item, counter, startedUpTo } = position;
    if (counter === before || item === undefined) return;
    sliceEndMs ??= clock.monotonic() + runMs;
    // A worker that takes several items at once still starts the items whose input or permit it has requested.
    const mayStart = startedUpTo !== undefined && worker.waitsForUs;
    if (mayStart || item !== last?.item || startedUpTo !== last.startedUpTo) sinceMs = nowMs;
    last = position;
    if (nowMs >= sliceEndMs && nowMs - sinceMs >= blockedMs)
      onBlocked({ begunUpTo: startedUpTo ?? item + 1, sinceMs: sinceMs - checkMs });
  });
}
