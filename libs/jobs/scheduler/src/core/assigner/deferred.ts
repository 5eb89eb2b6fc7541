import type { AssignerState } from './state.js';

/** Maximum number of events or parts that the scheduler handles without a pause. A long step would delay the renewal of the leadership. */
export const stepMax = 5_000;

/** Calls `act` for each part. If there are many, the calls are deferred, so that the scheduler can pause between them. */
export function forEachInSteps<T>({ deferred }: AssignerState, parts: readonly T[], act: (part: T) => void): void {
  if (deferred.length === 0 && parts.length <= stepMax) return parts.forEach(act);
  for (let at = 0; at < parts.length; at += stepMax) deferred.push(() => parts.slice(at, at + stepMax).forEach(act));
}

/** Does all deferred work, for callers that need no pauses. */
export function finishDeferred({ deferred }: AssignerState): void {
  while (deferred.length > 0) deferred.shift()?.();
}
