import { z } from 'zod';

const periodsMs = { s: 1_000, m: 60_000, h: 3_600_000 };

/** Maximum number of item starts in a second, a minute or an hour. */
export const rateSchema = z
  .string('expected a whole number from 1 to 999999 with /s, /m or /h, like "100/s"')
  .regex(/^[1-9]\d{0,5}\/[smh]$/);

/** Time after its start time for which an item may still start (ms). An item that is later needs a new start time. */
export const startToleranceMs = 50;

/**
 * Returns the time between two start times (ms). No period and no second then contains more starts than its share of the rate, even if
 * starts are late by {@link startToleranceMs}. The share of a second is rounded up. Without a rate, the time is 0.
 */
export function calculateStartGapMs(rate: string | undefined): number {
  if (rate === undefined) return 0;
  const count = Number.parseInt(rate, 10);
  const periodMs = periodsMs[rate.at(-1) as keyof typeof periodsMs];
  const perSecond = Math.ceil((count * periodsMs.s) / periodMs);
  return Math.max((periodMs + startToleranceMs) / count, (periodsMs.s + startToleranceMs) / perSecond);
}
