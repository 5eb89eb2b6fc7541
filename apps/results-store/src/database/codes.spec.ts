import { decodeDuration, encodeDuration } from './codes.js';

it('encodes durations in two bytes: exactly up to 32 s, in seconds up to 9 hours', () => {
  const stored = (ms: number): number => decodeDuration(encodeDuration(ms));
  expect([0, 0.6, 32_767, 32_768, 600_400, 1e9].map(stored)).toEqual([0, 1, 32_767, 33_000, 600_000, 32_767_000]);
  expect([0, 32_767, 32_768, 1e9].map(encodeDuration).every((code) => Math.abs(code) <= 32_767)).toBe(true);
});
