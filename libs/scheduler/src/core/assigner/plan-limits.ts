import type { EndedAttempt } from '@das/contracts';
import type { AssignerState, StopRequest } from './state.js';

/*
 * These functions limit the size of a plan, because a request to the store has a maximum size. The remaining changes follow in the next
 * plan, immediately after the save.
 */

/**
 * Maximum size of the ended attempts of one plan as JSON (bytes). It is a quarter of the largest message, because the new parts and
 * attempts of the plan can need up to half of the message.
 */
const endedBytesMax = 512 * 1024;
/** Maximum size of an ended attempt without its reason (bytes). */
const endedBytes = 256;
/** Maximum size of one character in JSON (bytes). Control characters are written like `\u0000`. */
const charBytesMax = 6;

/** Removes the oldest ended attempts from the state, as many as fit into one plan, and returns them. */
export function takeEnded({ ending, config }: AssignerState): EndedAttempt[] {
  let bytes = 0;
  const end = ending.findIndex(({ reason, pin }, i) => {
    bytes += endedBytes + charBytesMax * (reason.length + (pin?.suspicion ? JSON.stringify(pin).length : 0));
    return i >= config.batchMax || bytes > endedBytesMax;
  });
  return ending.splice(0, end < 0 ? ending.length : end);
}

/** Maximum size of the states of nodes in one plan as JSON (characters). */
const fitsCharsMax = 64 * 1024;

/** Removes the oldest unsaved states of nodes, as many as fit into one plan, and returns them. */
export function takeFits({ unsavedFits }: AssignerState): AssignerState['unsavedFits'] {
  let chars = 0;
  const end = unsavedFits.findIndex((fit) => (chars += JSON.stringify(fit).length) > fitsCharsMax);
  return unsavedFits.splice(0, end < 0 ? unsavedFits.length : Math.max(1, end));
}

/** Maximum number of attempts in one stop request. Their IDs need at most half of a message. */
const stopsMax = 5_000;

/** Takes all attempts that nodes must stop, divided into requests of a limited size. */
export function takeDrops({ stops }: AssignerState): StopRequest[] {
  return stops.splice(0).flatMap(({ attempts, ...request }) => {
    const requests = Math.ceil(attempts.length / stopsMax);
    return Array.from({ length: requests }, (_, i) => ({
      ...request,
      attempts: attempts.slice(i * stopsMax, (i + 1) * stopsMax),
    }));
  });
}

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
