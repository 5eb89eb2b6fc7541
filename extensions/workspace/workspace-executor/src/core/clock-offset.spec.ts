import { measureClockOffset } from './clock-offset.js';

it.each([
  [1_000, 0],
  [1_040, 0],
  [9_040, 8_000],
  [40, -1_000],
])('corrects only a clock that certainly differs, and never into the future: %d', (answered, offset) =>
  expect(measureClockOffset(1_000, answered, 1_040)).toBe(offset),
);
