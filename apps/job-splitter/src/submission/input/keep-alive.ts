import { limits } from '@das/contracts';
import type { Clock } from '@das/kernel';

/** Waits for the promise and returns its value. Yields empty lists during the wait, because the store deletes an upload without activity. */
export async function* keepAliveUntil<T extends object>(
  promise: Promise<T>,
  clock: Clock,
): AsyncGenerator<readonly never[], T> {
  for (;;) {
    let cancel = (): void => undefined;
    const due = new Promise<undefined>((resolve) => {
      cancel = clock.callAfter(limits.uploadTouchMs, () => resolve(undefined));
    });
    const value = await Promise.race([promise, due]).finally(cancel);
    if (value !== undefined) return value;
    yield [];
  }
}
