import { getRetryDelayMs } from './retry-delay.js';

const hourMs = 3_600_000;
const within = (ms: number) => [ms * 0.8, ms * 1.2] as const;

describe('the pause before a retry', () => {
  it.each([
    ['doubles from the given time up to a day', 5 * hourMs, [5, 10, 20, 24, 24].map((hours) => hours * hourMs)],
    ['is 0, 1, 2, 4 … 60 s by default', undefined, [0, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000]],
  ])('%s, each ± 20 %%', (_rule, first, expected) => {
    for (const [i, ms] of expected.entries()) {
      const pauses = Array.from({ length: 100 }, (_, item) =>
        getRetryDelayMs(first, i + 1, `map:${item}-${item + 1}~${i + 1}`),
      );
      const [least, most] = within(ms);
      expect(Math.min(...pauses)).toBeGreaterThanOrEqual(least);
      expect(Math.max(...pauses)).toBeLessThanOrEqual(most);
      expect(new Set(pauses).size).toBeGreaterThan(ms === 0 ? 0 : 50);
    }
  });
});
