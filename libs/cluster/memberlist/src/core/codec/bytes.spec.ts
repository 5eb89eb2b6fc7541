import { hasSameBytes, noBytes, readU32 } from './bytes.js';

it('treats nil as an empty array', () => {
  expect(hasSameBytes(undefined, noBytes)).toBe(true);
  expect(hasSameBytes(noBytes, undefined)).toBe(true);
  expect(hasSameBytes(undefined, Uint8Array.of(0))).toBe(false);
  expect(hasSameBytes(Uint8Array.of(1), Uint8Array.of(0))).toBe(false);
});

it('reads numbers without a sign, and missing bytes as zero', () => {
  expect(readU32(Uint8Array.of(255, 0, 0, 1), 0)).toBe(0xff00_0001);
  expect(readU32(Uint8Array.of(1), 0)).toBe(0x0100_0000);
});
