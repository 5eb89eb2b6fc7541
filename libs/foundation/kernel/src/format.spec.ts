import { formatBytes, formatDuration, formatNumber } from './format.js';

const mib = 1024 * 1024;

it.each([
  [7, '7 bytes'],
  [1536, '1.5 KiB'],
  [512 * mib, '512 MiB'],
  [2 * 1024 * mib, '2 GiB'],
  [5000 * 1024 * mib, '5000 GiB'],
])('formatBytes formats %d as %s', (count, text) => expect(formatBytes(count)).toBe(text));

it.each([
  [0, '0'],
  [999, '999'],
  [1_234_567, '1,234,567'],
])('%d is %s', (value, text) => expect(formatNumber(value)).toBe(text));

describe('formatDuration', () => {
  it('chooses the units by the length of the duration', () => {
    expect([900, 12_345, 185_000, 7_620_000].map(formatDuration)).toEqual([
      '0.9 s',
      '12 s',
      '3 min 05 s',
      '2 h 07 min',
    ]);
  });
});
