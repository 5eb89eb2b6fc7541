import { limits } from '@das/contracts';
import * as fc from 'fast-check';
import { type FilledRow, MapRows, PairRows, StepRows, countFittingRows, rowBytes, rowsPerMessageMax } from './rows.js';

const bytes = (length: number, fill = 1): Uint8Array => new Uint8Array(length).fill(fill);
const shown = ({ row }: FilledRow): string =>
  `${row.kind} ${row.bucket} [${row.from},${row.to}) ${row.seq}: ${row.bytes}`;
const joinChunks = (rows: readonly FilledRow[]): number[] =>
  rows.flatMap(({ chunks }) => chunks.flatMap((c) => [...c]));

describe('the rows of a map part', () => {
  it('contain whole items up to their maximum size', () => {
    const rows = new MapRows(10);
    rows.add(2, bytes(100));
    rows.add(3, bytes(rowBytes - 100));
    expect(rows.take()).toEqual([]);
    rows.add(1, bytes(1));
    expect(rows.take().map(shown)).toEqual([`map 0 [10,15) 0: ${rowBytes}`]);
    expect(rows.finish().map(shown)).toEqual(['map 0 [15,16) 0: 1']);
  });

  it('never include a failed item', () => {
    const rows = new MapRows(0);
    rows.skip();
    rows.add(2, bytes(5));
    rows.skip();
    rows.add(1, bytes(6));
    expect(rows.finish().map(shown)).toEqual(['map 0 [1,3) 0: 5', 'map 0 [4,5) 0: 6']);
  });

  it('divide a result that is larger than a page', () => {
    const rows = new MapRows(0);
    rows.add(1, bytes(3));
    rows.add(1, bytes(2 * limits.pageBytesMax + 1));
    rows.add(1, bytes(4));
    const page = limits.pageBytesMax;
    expect(rows.finish().map(shown)).toEqual([
      'map 0 [0,1) 0: 3',
      `map 0 [1,2) 0: ${page}`,
      `map 0 [1,2) 1: ${page}`,
      'map 0 [1,2) 2: 1',
      'map 0 [2,3) 0: 4',
    ]);
  });

  it('contain all bytes in order, and never exceed a page', async () => {
    const story = fc.array(fc.oneof(fc.constant('fail' as const), fc.integer({ min: 1, max: 3 * rowBytes })), {
      maxLength: 12,
    });
    await fc.assert(
      fc.property(story, (events) => {
        const rows = new MapRows(0);
        let total = 0;
        for (const event of events) {
          if (event === 'fail') rows.skip();
          else rows.add(1, bytes(event));
          total += event === 'fail' ? 0 : event;
        }
        const filled = rows.finish();
        expect(filled.reduce((sum, { row }) => sum + row.bytes, 0)).toBe(total);
        expect(filled.every(({ row }) => row.bytes <= limits.pageBytesMax && row.from < row.to)).toBe(true);
        const covered = new Set(
          filled.flatMap(({ row }) => Array.from({ length: row.to - row.from }, (_, n) => row.from + n)),
        );
        expect([...covered]).toEqual(events.flatMap((event, item) => (event === 'fail' ? [] : [item])));
      }),
      { numRuns: 40 },
    );
  });
});

describe('the rows of pairs', () => {
  it('contain one bucket for a range of items', () => {
    const rows = new PairRows(0);
    rows.add(2, [
      { bucket: 3, lines: bytes(2, 7) },
      { bucket: 1, lines: bytes(1, 8) },
    ]);
    rows.add(1, [{ bucket: 3, lines: bytes(1, 9) }]);
    rows.skip();
    rows.add(1, [{ bucket: 1, lines: bytes(4) }]);
    const filled = rows.finish();
    expect(filled.map(shown)).toEqual(['shuffle 1 [0,3) 0: 1', 'shuffle 3 [0,3) 0: 3', 'shuffle 1 [4,5) 0: 4']);
    expect(joinChunks(filled.slice(1, 2))).toEqual([7, 7, 9]);
  });

  it('are completed when they are large', () => {
    const rows = new PairRows(0);
    rows.add(1, [{ bucket: 0, lines: bytes(rowBytes) }]);
    expect(rows.take().map(shown)).toEqual([`shuffle 0 [0,1) 0: ${rowBytes}`]);
  });

  it('are few if there are many buckets', () => {
    const rows = new PairRows(0);
    const buckets = Array.from({ length: 64 }, (_, bucket) => ({ bucket, lines: bytes(16 * 1024) }));
    for (let item = 0; item < 10; item++) rows.add(1, buckets);
    expect(rows.take()).toHaveLength(2 * 64);
  });
});

describe('the rows of a step', () => {
  it('are numbered', () => {
    const rows = new StepRows('reduce', 4);
    rows.add(bytes(rowBytes));
    rows.add(bytes(10));
    rows.add(bytes(limits.pageBytesMax + 1));
    expect(rows.take().map(shown)).toEqual([`reduce 0 [4,5) 0: ${rowBytes}`, 'reduce 0 [4,5) 1: 10']);
    expect(rows.finish().map(shown)).toEqual([`reduce 0 [4,5) 2: ${limits.pageBytesMax}`, 'reduce 0 [4,5) 3: 1']);
    expect(rows.finish()).toEqual([]);
  });
});

const half = limits.pageBytesMax / 2;

it.each([
  ['the rows that fill a page', [half, half, 1], 2],
  ['the first row, even if it is too large', [3 * half, 1], 1],
  ['a limited number of small rows', Array<number>(rowsPerMessageMax + 1).fill(1), rowsPerMessageMax],
])('a message to the store contains %s', (_, sizes, expected) => {
  expect(countFittingRows(sizes.map((bytes) => ({ bytes })))).toBe(expected);
});
