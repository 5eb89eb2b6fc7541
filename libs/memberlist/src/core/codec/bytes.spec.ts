import { hasSameBytes, noBytes, readU32 } from './bytes.js';

it('treats nil as an empty array', () => {
  expect([hasSameBytes(undefined, noBytes), hasSameBytes(noBytes, undefined)]).toEqual([true, true]);
  expect([hasSameBytes(undefined, Uint8Array.of(0)), hasSameBytes(Uint8Array.of(1), Uint8Array.of(0))]).toEqual([
    false,
    false,
  ]);
});

it('reads numbers without a sign, and missing bytes as zero', () => {
  expect([readU32(Uint8Array.of(255, 0, 0, 1), 0), readU32(Uint8Array.of(1), 0)]).toEqual([0xff00_0001, 0x0100_0000]);
});
