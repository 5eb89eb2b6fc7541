import { type Failure, limits } from '@das/contracts';
import { DasError, getErrorMessage, getBackoffMs } from '@das/kernel';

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
export function toPermanentFailure(error: unknown): Failure | undefined {
  if (error instanceof DasError && error.retryable) return undefined;
  const { code, hint } = error instanceof DasError ? error : { code: 'INTERNAL', hint: undefined };
  const message = getErrorMessage(error).slice(0, limits.messageChars);
  return { code, message, ...(hint === undefined ? {} : { hint: hint.slice(0, 1_000) }) };
}

/** The consecutive failed requests for a job. */
export class StoreErrors {
  /** Until this time, no request is sent for the job. */
  pausedUntil = Number.NEGATIVE_INFINITY;
  #count = 0;
  /** Number of failed requests that the store permanently rejected, and the reason of the last one. */
  #refusals = 0;
  #refusal: Failure | undefined;

  get hasAny(): boolean {
    return this.#count > 0;
  }

  /** The reason why the job must fail, after {@link refusalsMax} refusals. */
  get failure(): Failure | undefined {
    return this.#refusals >= refusalsMax ? this.#refusal : undefined;
  }

  isPaused(now: number): boolean {
    return now < this.pausedUntil;
  }

  /** Records a failed request. `refusal` is set if it can never succeed. Returns a message for the clients if the leader gives up. */
  add(refusal: Failure | undefined, now: number): string | undefined {
    if (refusal !== undefined) {
      this.#refusals = this.#refusals + 1;
      this.#refusal = refusal;
    }
    const isGivenUp = this.#refusals >= endRefusalsMax;
    const pauseMs = this.hasAny ? getBackoffMs(retryPauseMs, this.#count - 1, retryPauseMaxMs) : 0;
    this.pauseUntil(isGivenUp ? Number.POSITIVE_INFINITY : now + pauseMs);
    if (!isGivenUp || refusal === undefined) return undefined;
    return `The store refuses to end this job, so it stays open. Cancel it with das cancel. Reason: ${refusal.message}`;
  }

  /** Records a failed request, with a pause that the caller has chosen. */
  pauseUntil(time: number): void {
    this.#count += 1;
    this.pausedUntil = time;
  }

  /** Must be called when the job makes progress. */
  clear(): void {
    this.#count = this.#refusals = 0;
    this.pausedUntil = Number.NEGATIVE_INFINITY;
  }
}
