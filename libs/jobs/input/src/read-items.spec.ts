import * as fc from 'fast-check';
import { openFiles, readFiles } from './testing/read-files.js';

const toText = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

describe('the format of an input', () => {
  const line = fc.oneof(
    fc.integer().map(String),
    fc.stringMatching(/^-?\d{1,3}(\.\d{1,3})?(e\d)?$/),
    fc.constantFrom('01067', '1.10', '-0', 'true', 'n/a'),
  );

  it('does not depend on how the lines are divided into files and chunks, and changes no value', () =>
    fc.assert(
      fc.property(
        fc.array(fc.array(line, { maxLength: 3 })),
        fc.integer({ min: 1, max: 9 }),
        async (files, chunkBytes) => {
          const divided = Object.fromEntries(files.map((lines, at) => [`f${at}`, toText(lines)]));
          const { items } = await readFiles(divided, { chunkBytes });
          expect(items).toEqual((await readFiles({ all: toText(files.flat()) })).items);
          expect(items.map(String)).toEqual(files.flat());
        },
      ),
    ));

  it.each([
    [{ a: '10115\n', b: '01067\n' }, ['10115', '01067']],
    [{ a: '1\n', b: '', c: '2.5\n' }, [1, 2.5]],
    [{ a: '[1,2]\n', b: '[3]\n[4]\n' }, [[1, 2], [3], [4]]],
    [{ a: '', b: '[1,2]\n', c: '[\n3]' }, [1, 2, 3]],
    [{ a: 'x,y,z\nu,v,w\n', b: 'text\n' }, ['x,y,z', 'u,v,w', 'text']],
  ])('is the same for all files: %j', async (files, items) => expect((await readFiles(files)).items).toEqual(items));

  it('is text if a number would change, and the description gives the reason', async () =>
    expect(await readFiles({ v: '1.9\n1.10\n' })).toEqual({
      items: ['1.9', '1.10'],
      summary: 'lines of v; they are text, because 1.10 would change as a number (--format ndjson reads numbers)',
    }));

  it.each([
    [{ 'a.csv': 'x\ny\n', b: 'text\n' }, 'b contains lines, but a.csv contains rows'],
    [{ a: '1\n'.repeat(40_000), b: '01067\n' }, 'b contains lines, but a contains JSON lines'],
  ])('is refused for files that have no common format (%#)', (files, message) =>
    expect(readFiles(files, { chunkBytes: 10_000 })).rejects.toMatchObject({
      message,
      details: { hint: expect.stringContaining('--format') as string },
    }),
  );

  it.each([
    ['large', 3, '1\n'.repeat(20_000)],
    ['empty', 10_001, ''],
  ])('is chosen before all files are in memory: %s files', async (_, count, content) => {
    const files = Object.fromEntries(Array.from({ length: count }, (_, at) => [`f${at}`, content]));
    const input = openFiles({ ...files, last: '\0' }, { chunkBytes: 10_000 });
    expect((await input.next()).value).toMatchObject({ format: 'ndjson' });
  });
});

it.each([
  ['t.csv', '2024,price (EUR)\n1,2\n', [{ 2024: '1', 'price (EUR)': '2' }]],
  ['t', '{"price (EUR)":2}\n', [{ 'price (EUR)': 2 }]],
  ['t.csv', 'a,b\n1,price (EUR)\n', ['a,b', '1,price (EUR)']],
])('a command gets rows instead of lines if it names a column: %s with %j', async (name, text, items) =>
  expect(
    (await readFiles({ [name]: text }, { readsLines: true, isNamedField: (field) => field === 'price (EUR)' })).items,
  ).toEqual(items),
);
