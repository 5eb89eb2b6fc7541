import { getBackoffMs } from './backoff.js';

it('doubles a pause, up to a limit', () => {
  expect([0, 1, 2, 5, 1_000].map((round) => getBackoffMs(1_000, round, 30_000))).toEqual([
    1_000, 2_000, 4_000, 30_000, 30_000,
  ]);
  expect(getBackoffMs(0, 2_000, 30_000)).toBe(0);
});
