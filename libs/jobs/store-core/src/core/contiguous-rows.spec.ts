import { takeContiguousRows } from './contiguous-rows.js';

const createRow = (from: number, to: number, seq = 0) =>
  ({ kind: 'map', bucket: 0, from, to, seq, bytes: 10, failed: false }) as const;
const rows = [createRow(0, 2), createRow(2, 3), createRow(2, 3, 1), createRow(4, 5)];
const start = { last: undefined, reach: 0 };

describe('a reader of rows', () => {
  it('reads all rows of a large result, and stops before a missing item', () => {
    expect(takeContiguousRows(rows, start, true)).toEqual({ bytes: 30, last: { from: 2, seq: 1 }, reach: 3 });
  });

  it('stays at its position if the next item is missing', () => {
    expect(takeContiguousRows(rows.slice(1), start, true)).toEqual({ bytes: 0, ...start });
  });

  it('reads all rows of a step', () => {
    expect(takeContiguousRows(rows, start, false)).toEqual({ bytes: 40, last: { from: 4, seq: 0 }, reach: 5 });
  });
});
