import type { Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';

/**
 * Calls `holds` repeatedly until it returns true. Returns false if that does not happen within `withinMs`. Use it for the state of other
 * processes, because they send no notification.
 */
export async function waitUntil(
  holds: () => Promise<boolean>,
  { clock, withinMs, everyMs = 50 }: { readonly clock: Clock; readonly withinMs: number; readonly everyMs?: number },
): Promise<boolean> {
  const began = clock.monotonic();
  while (!(await holds())) {
    if (clock.monotonic() - began >= withinMs) return false;
    await sleep(clock, everyMs);
  }
  return true;
}
