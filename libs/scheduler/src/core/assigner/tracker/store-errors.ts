import { type Failure, limits } from '@das/contracts';
import { DasError, getErrorMessage, getBackoffMs } from '@das/kernel';
import type { AssignerState, TrackedJob } from '../state.js';

/*
 * Handles failed requests to the store. The leader repeats a failed request after a pause, which grows with each failure. If the store
 * permanently rejects several requests for a job, the leader fails the job. If the store also refuses to save this failure, the leader
 * ignores the job from then on.
 */

/**
 * Number of consecutive refusals after which a job fails. Unexpected errors also count as refusals, so one or two of them must not fail
 * the job.
 */
export const refusalsMax = 3;
/** Number of consecutive refusals after which the leader no longer tries to end the job. */
export const endRefusalsMax = 8;
/** Pause before the second retry of a request to the store (ms). It doubles with each later retry. The first retry has no pause. */
const retryPauseMs = 500;
/** Maximum pause before a failed request to the store is repeated (ms). */
export const retryPauseMaxMs = 4_000;

/**
 * Returns the reason why a request can never succeed, or undefined if a retry may succeed. Only the field `retryable` of the error decides
 * this.
 */
export function toRefusal(error: unknown): Failure | undefined {
  if (error instanceof DasError && error.retryable) return undefined;
  const { code, hint } = error instanceof DasError ? error : { code: 'INTERNAL', hint: undefined };
  const message = getErrorMessage(error).slice(0, limits.messageChars);
  return { code, message, ...(hint === undefined ? {} : { hint: hint.slice(0, 1_000) }) };
}

/** Records a failed request for the job. `failure` is set if the request can never succeed. */
export function recordStoreError(
  state: AssignerState,
  job: TrackedJob,
  failure: Failure | undefined,
  now: number,
): void {
  const { count = 0, refusals: earlier = 0, failure: before } = job.storeErrors ?? {};
  const refusals = earlier + (failure === undefined ? 0 : 1);
  const isGivenUp = refusals >= endRefusalsMax;
  const pauseMs = count === 0 ? 0 : getBackoffMs(retryPauseMs, count - 1, retryPauseMaxMs);
  job.storeErrors = {
    count: count + 1,
    refusals,
    failure: failure ?? before,
    pausedUntil: isGivenUp ? Number.POSITIVE_INFINITY : now + pauseMs,
  };
  if (!isGivenUp || failure === undefined) return;
  const message = `The store refuses to end this job, so it stays open. Cancel it with das cancel. Reason: ${failure.message}`;
  state.notes.push({ job: job.record.spec.job, message: message.slice(0, limits.messageChars) });
}

/** Returns the reason of the last refusal if the store rejected {@link refusalsMax} requests for the job in a row. */
export function findStoreFailure({ storeErrors }: TrackedJob): Failure | undefined {
  return storeErrors !== undefined && storeErrors.refusals >= refusalsMax ? storeErrors.failure : undefined;
}

export const isPaused = ({ storeErrors }: TrackedJob, now: number): boolean =>
  storeErrors !== undefined && now < storeErrors.pausedUntil;
