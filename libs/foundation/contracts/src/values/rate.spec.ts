import { calculateStartGapMs, rateSchema, startToleranceMs } from './rate.js';

it.each([
  ['100/s', 1_000, 100],
  ['1/s', 1_000, 1],
  ['600/m', 60_000, 600],
  ['600/m', 1_000, 10],
  ['90/m', 1_000, 2],
  ['7/h', 3_600_000, 7],
])('the rate %s permits in %i ms at most %i starts, even if the first one is late', (rate, windowMs, most) => {
  expect(Math.round(most * calculateStartGapMs(rate)) - startToleranceMs).toBeGreaterThanOrEqual(windowMs);
});

it('loses at most 5 % of a rate', () =>
  expect(['100/s', '60/m', '2/h'].map(calculateStartGapMs)).toEqual([10.5, 1_050, 1_800_025]));

it.each(['100', '0/s', '-1/s', '0.5/s', '1/d', '1000000/s'])('refuses the rate %s', (rate) =>
  expect(rateSchema.safeParse(rate).success).toBe(false),
);
