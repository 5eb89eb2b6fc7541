import type { Cancel, Clock } from '@das/kernel';
import type { RuntimeWorker } from '@das/workers';

const checkMsMax = 1_000;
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
    [last, checkedMs] = [position, nowMs];
    if (ranMs < itemMs * Math.max(1, startedUpTo - (item ?? startedUpTo))) return;
    cancel();
    onExceeded(item);
  });
  return cancel;
}
