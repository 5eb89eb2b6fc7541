import { type RecordedPart, findInheritance } from './recorded-part.js';

function record(...rows: [from: number, to: number, seq: number, ...chunks: string[]][]): RecordedPart {
  const filled = rows.map(([from, to, seq, ...chunks]) => ({
    row: { kind: 'map' as const, bucket: 0, from, to, seq, bytes: chunks.join('').length },
    chunks: chunks.map((chunk) => new TextEncoder().encode(chunk)),
  }));
  return { outcome: { done: [], failures: [], unfinished: [], busyMs: 0 }, rows: filled };
}

// Item 6 has failed, and the result of item 7 has two pages.
const records = [record([3, 6, 0, 'c\nd', 'D\ne\n'], [7, 8, 0, 'g'], [7, 8, 1, 'G\n'])];

it.each<[from: number, to: number, lines: string[], unfinished: string]>([
  [4, 5, ['dD\n'], ''],
  [3, 9, ['c\n', 'dD\n', 'e\n'], '6-9'],
  [0, 9, [], '0-3 3-9'],
  [6, 8, [], '6-7 7-8'],
  [7, 8, ['gG\n'], ''],
])('the part %i-%i takes the results %j, and leaves %j', (from, to, lines, unfinished) => {
  const found = findInheritance({ from, to }, records)!;
  const texts = found.lines.map((pieces) => pieces.map((piece) => new TextDecoder().decode(piece)).join(''));
  expect([texts, found.unfinished.map((rest) => `${rest.from}-${rest.to}`).join(' ')]).toEqual([lines, unfinished]);
});

it.each([
  [0, 3],
  [6, 7],
  [8, 9],
])('the part %i-%i has no recorded item, and runs', (from, to) => {
  expect(findInheritance({ from, to }, records)).toBeUndefined();
});
