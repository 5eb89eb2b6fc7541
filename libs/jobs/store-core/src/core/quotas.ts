import {
  type Quota,
  type QuotaState,
  type ReplyOf,
  calculateStartGapMs,
  hasLimit,
  type reserveStarts,
} from '@das/contracts';

/* The rules for quotas and start times (ADR 35). All times come from the clock of the store (ms). */

/** A rate with its first start time that is not reserved. A job has one of its own, and one for each quota. */
export interface Pace {
  readonly rate?: string | undefined;
  nextStartAt: number;
}

export interface StoredQuota extends Readonly<Quota> {
  nextStartAt: number;
  /** The creation of the job that has set the values. */
  readonly setAt: number;
  readonly pausedUntil: number;
}

export const toQuotaState = ({ nextStartAt, pausedUntil, ...values }: StoredQuota, now: number): QuotaState => ({
  ...values,
  nextStartInMs: Math.ceil(nextStartAt - now),
  pausedMs: Math.max(0, Math.ceil(pausedUntil - now)),
});

/** Returns whether only the leader may start an item of this quota. */
export const needsAdmission = (quota: StoredQuota, now: number): boolean => hasLimit(quota) || quota.pausedUntil > now;

/**
 * Reserves up to `count` start times from `earliest`, and advances the paces. The times follow the fastest rate, and end where a slower one
 * does not permit the next. A reservation for that later time would leave the fastest rate unused until then, also for other jobs.
 */
export function takeStarts(
  paces: readonly Pace[],
  count: number,
  earliest: number,
): Pick<ReplyOf<typeof reserveStarts>, 'firstAt' | 'gapMs' | 'count'> {
  const limited = paces
    .filter(({ rate }) => rate !== undefined)
    .sort((one, other) => calculateStartGapMs(one.rate) - calculateStartGapMs(other.rate));
  const [fastest] = limited;
  if (fastest === undefined) return { firstAt: earliest, gapMs: 0 };
  const gapMs = calculateStartGapMs(fastest.rate);
  const firstAt = Math.max(earliest, fastest.nextStartAt);
  for (let taken = 0, at = firstAt; taken < count; taken += 1, at += gapMs) {
    const freeAt = Math.max(...limited.map(({ nextStartAt }) => nextStartAt));
    if (freeAt > at) return { firstAt: taken === 0 ? freeAt : firstAt, gapMs, count: taken };
    for (const pace of limited) pace.nextStartAt = at + calculateStartGapMs(pace.rate);
  }
  return { firstAt, gapMs };
}
