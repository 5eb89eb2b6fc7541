import type { Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';

/**
 * Calls `look` repeatedly until its result is truthy, or until `withinMs` has passed. Returns the last result. Use it for the state of
 * other processes, because they send no notification.
 */
export async function waitUntil<T>(
  look: () => Promise<T>,
  { clock, withinMs, everyMs = 50 }: { readonly clock: Clock; readonly withinMs: number; readonly everyMs?: number },
): Promise<T> {
  const began = clock.monotonic();
  for (;;) {
    const found = await look();
    if (found || clock.monotonic() - began >= withinMs) return found;
    await sleep(clock, everyMs);
  }
}
