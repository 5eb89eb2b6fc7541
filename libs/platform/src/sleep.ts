import type { Clock } from '@das/kernel';

/** Resolves after `ms`, or as soon as the signal is aborted. In both cases, the listener on the signal is removed. */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const finish = (): void => {
      cancel();
      signal?.removeEventListener('abort', finish);
      resolve();
    };
    const cancel = clock.callAfter(ms, finish);
    signal?.addEventListener('abort', finish);
  });
}
