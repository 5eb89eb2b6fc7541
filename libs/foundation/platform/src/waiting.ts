import { setImmediate } from 'node:timers/promises';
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

/**
 * Settles like `work`, or rejects with the error from `fault` as soon as the signal is aborted. An abort does not stop the work itself: the
 * caller must do that. The later result of `work` is ignored. The listener on the signal is removed in both cases.
 */
export async function unlessAborted<T>(
  signal: AbortSignal | undefined,
  work: Promise<T>,
  fault: () => Error,
): Promise<T> {
  if (signal === undefined) return work;
  work.catch(() => undefined);
  let stop = (): void => undefined;
  const aborted = new Promise<never>((_, reject) => {
    stop = () => reject(fault());
    if (signal.aborted) stop();
    else signal.addEventListener('abort', stop, { once: true });
  });
  try {
    return await Promise.race([aborted, work]);
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

/** Lets timers, signals and I/O run. Call it regularly in a long series of synchronous calls. */
export const yieldTurn = (): Promise<void> => setImmediate();

/** A pause grows to this share of the time so far. On a slow machine, frequent checks would take CPU time from the awaited process. */
const pauseShare = 0.05;
const pauseMsMax = 2_000;

/**
 * Calls `look` repeatedly until its result is truthy, or until `withinMs` has passed. Returns the last result. Use it for the state of
 * other processes, because they send no notification. `everyMs` is the shortest pause.
 */
export async function waitUntil<T>(
  look: () => Promise<T>,
  { clock, withinMs, everyMs = 50 }: { readonly clock: Clock; readonly withinMs: number; readonly everyMs?: number },
): Promise<T> {
  const began = clock.monotonic();
  for (;;) {
    const found = await look();
    const waitedMs = clock.monotonic() - began;
    if (found || waitedMs >= withinMs) return found;
    await sleep(clock, Math.max(everyMs, Math.min(waitedMs * pauseShare, pauseMsMax, withinMs - waitedMs)));
  }
}
