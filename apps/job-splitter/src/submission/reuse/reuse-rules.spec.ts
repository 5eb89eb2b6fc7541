import { listGaps } from './reuse-rules.js';

describe('the parts for items without a result', () => {
  const list = (kept: string, size?: number): string[] =>
    listGaps(Uint8Array.from(kept, Number), size).map(({ from, to }) => `${from}-${to}`);

  it('have one item each if few items are missing, and end at the last kept item', () => {
    expect(list('0010100')).toEqual(['0-1', '1-2', '3-4']);
    expect(list('000')).toEqual([]);
    expect(list('111')).toEqual([]);
    expect(list('')).toEqual([]);
  });

  it('have the requested size, and contain no kept item', () => {
    expect(list('000101', 2)).toEqual(['0-2', '2-3', '4-5']);
  });
});
