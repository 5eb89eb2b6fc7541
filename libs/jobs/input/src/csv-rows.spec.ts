import * as fc from 'fast-check';
import { openFiles, readFiles } from './testing/read-files.js';

type Options = Parameters<typeof readFiles>[1];
const read = async (text: string, options?: Options, name = 'x.csv') =>
  (await readFiles({ [name]: text }, options)).items;

const createRows = (...chars: string[]) => {
  const field = fc.string({ unit: fc.constantFrom('a', 'é', '1', ' ', '"', ',', ';', ...chars), maxLength: 5 });
  return fc.array(fc.tuple(field, field), { maxLength: 6 });
};
const toObjects = (rows: readonly string[][]) =>
  rows.filter((row) => /[^ \t]/.test(row.join(''))).map(([a, b]) => ({ a: a || null, b: b || null }));
const chunkSizes = fc.integer({ min: 1, max: 40 });

describe('the rows of a table', () => {
  it('become objects with text', async () =>
    expect(await readFiles({ 'x.csv': '2020,id,name\r\n1,007,"a ""b"",\nc"\r\n\r\n2,é,\r\n' })).toEqual({
      items: [
        { 2020: '1', id: '007', name: 'a "b",\nc' },
        { 2020: '2', id: 'é', name: null },
      ],
      summary: 'rows of x.csv (2020, id, name)',
    }));

  it('are read as written if only the fields that need quotes have them', () =>
    fc.assert(
      fc.property(
        createRows('\n', '\r', '\t'),
        fc.constantFrom(',', ';'),
        chunkSizes,
        async (rows, delimiter, chunkBytes) => {
          const quote = (field: string) =>
            /^"|[\r\n]/.test(field) || field.includes(delimiter) ? `"${field.replaceAll('"', '""')}"` : field;
          const text = [['a', 'b'], ...rows].map((row) => row.map(quote).join(delimiter)).join('\n');
          expect(await read(text, { format: 'csv', header: true, chunkBytes })).toEqual(toObjects(rows));
        },
      ),
    ));

  it('keep all quotes if tabs separate the fields', () =>
    fc.assert(
      fc.property(createRows(), fc.constantFrom('x.tsv', 'x.csv'), chunkSizes, async (rows, name, chunkBytes) => {
        const text = [['a', 'b'], ...rows].map((row) => row.join('\t')).join('\n');
        expect(await read(text, { delimiter: 'tab', header: true, chunkBytes }, name)).toEqual(toObjects(rows));
      }),
    ));

  it('are read or rejected with a reason, for any text', () =>
    fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(...'a1",;\t\r\n') }), async (text) => {
        await read(text).catch((error: unknown) => expect(error).toMatchObject({ name: 'InputError' }));
      }),
    ));

  it.each<[string, Options, unknown[]]>([
    ['a,b\n1,27" screen\n', {}, [{ a: '1', b: '27" screen' }]],
    ['sep=§\r\na§b§c§d\r\n\r\n"é""\r\n"§§""§\r\n', {}, [{ a: 'é"\r\n', b: null, c: '', d: null }]],
    ['a;b\n1,5;2\n', {}, [{ a: '1,5', b: '2' }]],
    ['a;b, c, d\n1;2\n', {}, [{ a: '1', 'b, c, d': '2' }]],
    ['"a"\t"b"\n"1"\t2\n', {}, [{ a: '1', b: '2' }]],
    ['a\tb\n"1\n"\t2\n', { format: 'csv', delimiter: 'tab' }, [{ a: '1\n', b: '2' }]],
    ['a§b\n1,5§2\n', { delimiter: '§' }, [{ a: '1,5', b: '2' }]],
    ['sep=;\r\na;b,c\r\n1;2,3\r\n', {}, [{ a: '1', 'b,c': '2,3' }]],
    [
      'a;b;;\n1;2;;\n3;4;;5\n',
      {},
      [
        { a: '1', b: '2' },
        { a: '3', b: '4', 'column 4': '5' },
      ],
    ],
    [
      '101,5.5\n102,6.5\n',
      { header: false },
      [
        ['101', '5.5'],
        ['102', '6.5'],
      ],
    ],
    ['land,2020\nde,5\n', { header: true }, [{ land: 'de', 2020: '5' }]],
    ['a\r\n1\n2\r', {}, [{ a: '1' }, { a: '2' }]],
    ['a,b\n', {}, []],
    ['', {}, []],
  ])('of %j are read with the options %j', async (text, options, items) =>
    expect(await read(text, options)).toEqual(items),
  );

  it('are recognized in any file by an option for tables, or by the first line of Excel', async () => {
    expect(await read('a|b\n1|2\n', { delimiter: '|' }, 'x')).toEqual([{ a: '1', b: '2' }]);
    expect(await read('1\n', { header: false, readsLines: true }, 'x')).toEqual([['1']]);
    expect(await read('sep=|\na|b\n1|2\n', {}, 'x')).toEqual([{ a: '1', b: '2' }]);
    await expect(read('{"a":1}\n', { header: false }, 'x')).rejects.toThrow('x contains JSON lines, but');
  });

  it('of a .tsv file are separated by tabs, also if the names contain more commas', async () =>
    expect(await read('a\tb, c\n1\t2, 3\n', {}, 'x.tsv.gz')).toEqual([{ a: '1', 'b, c': '2, 3' }]));

  it('are written one by one, so that long names need little memory', async () => {
    let largest = 0;
    const text = `${'x'.repeat(90_000)}\n${'1\n'.repeat(700)}`;
    for await (const { lines } of openFiles({ 'x.csv': text }, { itemBytesMax: 100_000, chunkBytes: 65_536 }))
      for await (const { length } of lines) largest = Math.max(largest, length);
    expect(largest).toBeLessThan(1024 * 1024);
  });

  it('can have many columns', async () => {
    const names = Array.from({ length: 100_000 }, (_, n) => `gene-${n}`).join(',');
    expect(await read(`${names}\n`, { itemBytesMax: 2 ** 21, chunkBytes: 65_536 })).toEqual([]);
  });

  it.each([
    ['a,b\n1,2\n3\n', 'x.csv, line 3 does not have as many fields as the first row', '--format lines'],
    ['a,b\r\n1,"x\r\ny\r\nz"\r\n\r\n2,3\r\n4\r\n', 'line 7 does not have as many fields', '--format lines'],
    ['Export of May\na,b\n1,2\n', 'row 1 is "Export of May"', '--set skip-rows=1'],
    ['a,b\n\n1,"2\n3,4\n', 'line 3 has a quoted field without an end', '--format lines'],
    ['a,b\n1,"x\n2,y\n3,"z\n', 'line 2 has text after the end of a quoted field', '--format lines'],
    [`a,b\n1,"${'2\n'.repeat(5_000)}`, 'line 2 is too long for an item', '--format lines'],
    [`a,b\n${','.repeat(25_000)}`, 'line 2 is too long for an item', '--format lines'],
    ['a,b,a\n1,2,3\n', 'contains "a" twice', '--header off'],
    ['101,5.5\n102,6.5\n', 'looks like data: 101', '--header off'],
    ['ann,2020-01-31,NA\nbob,2020-02-01,3\n', 'looks like data: 2020-01-31', '--header on'],
    ['ann@example.org\n', 'looks like data', '--header off'],
    ['a;b,c\n1;2,3\n', 'can be divided at "," or at ";"', '--colsep'],
  ])('are rejected with the reason and the option that helps (%#)', async (text, reason, option) => {
    for (const chunkBytes of [3, 10_000])
      await expect(read(text, { format: 'csv', chunkBytes })).rejects.toMatchObject({
        name: 'InputError',
        message: expect.stringContaining(reason) as string,
        details: { hint: expect.stringContaining(option) as string },
      });
  });
});
