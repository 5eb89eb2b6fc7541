import * as fc from 'fast-check';
import { readValuePage } from './value-pages.js';

/** Returns a reader that divides a text into pages of `size` bytes. */
const divide = (text: string, size: number) => {
  const all = Buffer.from(text);
  return async (cursor = '0') => {
    const end = Number(cursor) + size;
    return { bytes: all.subarray(Number(cursor), end), next: end < all.length ? String(end) : undefined };
  };
};

async function readAll(read: ReturnType<typeof divide>): Promise<unknown[][]> {
  const pages = [await readValuePage(read, undefined)];
  for (let next; (next = pages.at(-1)?.next);) pages.push(await readValuePage(read, next));
  return pages.map(({ values }) => values);
}

const mib = 2 ** 20;

it('returns each value once, wherever the pages of bytes end', () =>
  fc.assert(
    fc.property(
      fc.array(fc.json({ stringUnit: 'grapheme' })),
      fc.integer({ min: 1, max: 200 }),
      fc.boolean(),
      async (lines, size, hasLastBreak) => {
        const text = lines.join('\n') + (hasLastBreak && lines.length > 0 ? '\n' : '');
        expect((await readAll(divide(text, size))).flat()).toEqual(lines.map((line) => JSON.parse(line) as unknown));
      },
    ),
  ));

it('leaves a value for the next page if it would make this page larger than a message', async () => {
  const text = `"${'a'.repeat(1.5 * mib)}"\n"${'b'.repeat(mib)}"\n1\n`;
  expect((await readAll(divide(text, 3 * mib))).map(({ length }) => length)).toEqual([1, 2]);
});

it.each([mib, 4 * mib])('refuses a value that fits into no message, with pages of %d bytes', async (size) => {
  const read = divide(`1\n"${'a'.repeat(3 * mib)}"\n`, size);
  const { values, next } = await readValuePage(read, undefined);
  expect(values).toEqual([1]);
  await expect(readValuePage(read, next)).rejects.toMatchObject({ code: 'PAYLOAD_TOO_LARGE' });
});

it.each(['', '1.0', ':-1', ':2'])('refuses the cursor %j', (cursor) =>
  expect(readValuePage(divide('"text"\n', 100), cursor)).rejects.toMatchObject({ code: 'REQUEST_INVALID' }),
);
