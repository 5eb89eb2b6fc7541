import { Fault } from '@das/contracts';
import { type Clock, DasError } from '@das/kernel';
import { sleep, unlessAborted } from '@das/platform/basics';

/** Pauses between two requests (ms). Each pause is twice as long as the previous one, up to the longest. */
export const retryPauseMs = { first: 50, longest: 1_000 } as const;
export const increasePause = (pauseMs: number): number => Math.min(pauseMs * 2, retryPauseMs.longest);

/** The caller was cancelled and no longer needs the reply. */
export class StoppedError extends DasError {
  readonly code = 'STOPPED';
  readonly retryable = false;

  constructor() {
    super('the operation was stopped');
  }
}

/**
 * Waits for `wanted`. Rejects with StoppedError as soon as the signal is aborted. The operation behind `wanted` then continues, because
 * other callers may need its result.
 */
export const waitUnlessStopped = <T>(signal: AbortSignal, wanted: Promise<T>): Promise<T> =>
  unlessAborted(signal, wanted, () => new StoppedError());

/** The retries end after `forMs`, or when `signal` is aborted. At least one of these two fields is required. */
type RetryEnd =
  /** Maximum time between the first request and the last one (ms). */
  | { readonly forMs: number; readonly signal?: AbortSignal }
  | { readonly forMs?: undefined; readonly signal: AbortSignal };

export type RetryOptions = RetryEnd & {
  /** Called with the fault of each request that will be repeated. An error that this function throws ends the retries. */
  readonly onFailed?: ((fault: Fault) => void) | undefined;
};

/**
 * Returns whether the cause of an error can disappear by itself: the database or the bus is unavailable, or no reply arrived. Other
 * retryable faults depend on another client, for example if an idempotency key is in use. Only the caller can decide how long to wait for
 * them.
 */
export const isTransient = (error: unknown): error is Fault =>
  error instanceof Fault && error.retryable && error.status === 503;

/**
 * Repeats `request` as long as it fails with a transient error (see {@link isTransient}). The request must be idempotent, like all
 * operations of the store.
 * @throws StoppedError if `signal` is aborted; the first permanent error; the last transient error after `forMs`; any error of `onFailed`.
 */
export async function retry<T>(
  clock: Clock,
  { forMs = Number.POSITIVE_INFINITY, signal = new AbortController().signal, onFailed }: RetryOptions,
  request: () => Promise<T>,
): Promise<T> {
  const until = clock.monotonic() + forMs;
  for (let pauseMs: number = retryPauseMs.first; ; pauseMs = increasePause(pauseMs)) {
    if (signal.aborted) throw new StoppedError();
    try {
      return await request();
    } catch (error) {
      const leftMs = until - clock.monotonic();
      if (!isTransient(error) || leftMs <= 0) throw error;
      onFailed?.(error);
      await sleep(clock, Math.min(pauseMs, leftMs), signal);
    }
  }
}

/** @throws StoppedError if the signal is aborted. */
export function throwIfStopped(signal: AbortSignal): void {
  if (signal.aborted) throw new StoppedError();
}
