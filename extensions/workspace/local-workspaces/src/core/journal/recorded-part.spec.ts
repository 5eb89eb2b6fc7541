import { splitRecordedRows } from './recorded-part.js';

const toRow = (from: number, to: number, seq: number, ...chunks: string[]) => ({
  row: { kind: 'map' as const, bucket: 0, from, to, seq, bytes: chunks.join('').length },
  chunks: chunks.map((chunk) => new TextEncoder().encode(chunk)),
});

it('finds the result of each recorded item, also across chunks and rows', () => {
  // Item 6 has failed, and the result of item 7 has two pages.
  const found = splitRecordedRows([toRow(3, 6, 0, 'c\nd', 'D\ne\n'), toRow(7, 8, 0, 'g'), toRow(7, 8, 1, 'G\n')]);
  const texts = [...found].map(([item, pieces]) => [item, pieces.map((one) => new TextDecoder().decode(one)).join('')]);
  expect(Object.fromEntries(texts)).toEqual({ 3: 'c\n', 4: 'dD\n', 5: 'e\n', 7: 'gG\n' });
});
