import type { Brand } from './ids.js';

/** Milliseconds since 1970-01-01 UTC, by the clock of the machine that wrote the value. */
export type EpochMs = Brand<number, 'EpochMs'>;
/** A duration in milliseconds. */
export type DurationMs = Brand<number, 'DurationMs'>;

export const toEpochMs = (ms: number): EpochMs => ms as EpochMs;
export const toDurationMs = (ms: number): DurationMs => ms as DurationMs;

/** Converts a time (ms since 1970) to a `Date`. */
// oxlint-disable-next-line no-restricted-globals -- With an argument, `Date` does not read the clock.
export const toDate = (ms: number): Date => new Date(ms);

/** Formats a time (ms since 1970) as UTC in ISO 8601 with milliseconds. */
export const toIsoString = (ms: number): string => toDate(ms).toISOString();

/** A start or a probe whose process still runs fails only after this time (ms). A shorter limit takes a slow machine for a broken one. */
export const startLimitMs = 600_000;
/** After this time, a note says what a start waits for (ms). */
export const slowStartMs = 30_000;

/** Cancels a timer. Has no effect if the timer has already fired or was cancelled before. */
export type Cancel = () => void;

/**
 * The source of time for all services. `libs/foundation/platform` implements it with the system clock, and `libs/testing` with a clock that only tests
 * advance.
 */
export interface Clock {
  /** Wall-clock time, which may jump. Use it only for times that people read. */
  now(): EpochMs;
  /** Monotonic time. Only the difference between two values has a meaning. Use it for leases, timeouts and durations. */
  monotonic(): DurationMs;
  /** Calls `fire` once, after at least `after` ms. */
  callAfter(after: number, fire: () => void): Cancel;
  /** Calls `fire` every `every` ms. The first call is after `every` ms. */
  callEvery(every: number, fire: () => void): Cancel;
}

/** Returns a uniform number in [0, 1). Tests use a seeded generator. */
export type Rng = () => number;

/** Parses a date with a time zone. Returns ms since 1970, or NaN. */
// oxlint-disable-next-line no-restricted-globals -- `Date.parse` does not read the clock.
export const parseTime = (text: string): number => Date.parse(text);

/**
 * Settles like `work`, or after `ms` with what `onTimeout` returns or throws. A timeout does not stop the work, and its later result is
 * ignored. The timer is cancelled in both cases.
 */
export function withTimeout<T, Late = never>(
  clock: Pick<Clock, 'callAfter'>,
  ms: number,
  work: Promise<T>,
  onTimeout: () => Late | Promise<Late>,
): Promise<T | Late> {
  return new Promise<T | Late>((resolve, reject) => {
    const cancel = clock.callAfter(ms, () => resolve(new Promise<Late>((settle) => settle(onTimeout()))));
    work.then(cancel, cancel);
    work.then(resolve, reject);
  });
}

/** Returns a pause (ms) that starts at `firstMs`, has doubled `doublings` times, and is at most `maxMs`. */
export function getBackoffMs(firstMs: number, doublings: number, maxMs: number): number {
  // Without a limit, the power would become Infinity, and its product with 0 would be NaN.
  return Math.min(firstMs * 2 ** Math.min(doublings, 64), maxMs);
}
