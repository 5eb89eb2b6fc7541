import * as fc from 'fast-check';
import { alignToLines, heldBytesMax } from './whole-lines.js';

async function align(pieces: readonly string[]): Promise<string[]> {
  const aligned: string[] = [];
  for await (const piece of alignToLines(pieces.map((text) => Buffer.from(text))))
    aligned.push(Buffer.from(piece).toString());
  return aligned;
}

it('keeps all bytes, and ends each piece except the last one with a line feed', () =>
  fc.assert(
    fc.property(fc.array(fc.string({ unit: fc.constantFrom('a', 'b', '\n') })), async (pieces) => {
      const aligned = await align(pieces);
      expect(aligned.join('')).toBe(pieces.join(''));
      expect(aligned.slice(0, -1).filter((piece) => !piece.endsWith('\n'))).toEqual([]);
    }),
  ));

it('holds back only the unfinished line', async () => {
  expect(await align(['a\nb', 'c', 'd\ne\nf'])).toEqual(['a\n', 'bcd\ne\n', 'f']);
});

it('passes on a line that exceeds the limit in pieces', async () => {
  const aligned = await align(['a'.repeat(heldBytesMax), 'b', 'c\n']);
  expect(aligned.map(({ length }) => length)).toEqual([heldBytesMax + 1, 2]);
});
