import { limits } from '@das/contracts';
import { type Clock, withTimeout } from '@das/kernel';

/** Waits for the promise and returns its value. Yields empty lists during the wait, because the store deletes an upload without activity. */
export async function* keepAliveUntil<T extends object>(
  promise: Promise<T>,
  clock: Clock,
): AsyncGenerator<readonly never[], T> {
  for (;;) {
    const value = await withTimeout(clock, limits.uploadTouchMs, promise, () => undefined);
    if (value !== undefined) return value;
    yield [];
  }
}
