import type { Cancel, Clock } from '@das/kernel';
import type { RuntimeWorker } from '@das/workers';

const checkMsMax = 1_000;

/** If the time between two checks exceeds the interval by this factor, the node and its workers were probably suspended. */
const suspensionFactor = 2;

/**
 * Pass this object to {@link watchProgress} to limit the time of an import. An import reports no progress, so the position of this object
 * never changes.
 */
export const importing = { readPosition: () => ({ item: undefined, counter: 0 }), waitsForUs: false };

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
