import { formatDuration } from './duration.js';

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
