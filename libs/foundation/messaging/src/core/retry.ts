import { getBackoffMs } from '@das/kernel';

/** The decision after a failed try: repeat the request after a pause, or throw the fault. */
export type NextTry = { readonly again: true; readonly pauseMs: number } | { readonly again: false };

/** First pause between two tries (ms). It doubles with each try, up to `pauseMaxMs`. */
export const pauseFirstMs = 20;
export const pauseMaxMs = 500;

/** Fault codes which mean that no reply arrived. A fault with any other code is the reply of a service. */
const noReplyCodes: ReadonlySet<string> = new Set(['REQUEST_TIMEOUT', 'SERVICE_UNAVAILABLE', 'BUS_UNAVAILABLE']);

/** Returns whether to repeat a request. `tries` is the number of tries so far. `leftMs` is the time until the caller's deadline. */
export function planRetry(code: string, tries: number, leftMs: number): NextTry {
  const pauseMs = getBackoffMs(pauseFirstMs, tries - 1, pauseMaxMs);
  return noReplyCodes.has(code) && pauseMs < leftMs ? { again: true, pauseMs } : { again: false };
}
