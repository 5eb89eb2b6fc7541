import type { InputError } from './input-error.js';
import { readFiles } from './testing/read-files.js';

type Options = Parameters<typeof readFiles>[1];
const read = async (content: string | Buffer, options?: Options, name = 'x.csv') =>
  (await readFiles({ [name]: content }, options)).items;
const summarize = async (content: string) => (await readFiles({ 'x.csv': content })).summary;

const table = 'id;name;price\n1;Ann;3\n2;Zoë à;4\n';
const items = [
  { id: '1', name: 'Ann', price: '3' },
  { id: '2', name: 'Zoë à', price: '4' },
];

describe('a table as people save it', () => {
  it.each([
    'Survey 2024;;\n;;\n',
    'Survey 2024\n\n',
    'Survey, 2024\r\n',
    '"Survey, 2024"\n',
    '"Survey";"";""\n;;\n',
    '"Survey\r\n2024";;\r',
    '\nThe "best survey\n',
    'Export\nDate;2024-01-31\nBy;Ann\nRows;2\n\n',
    'Date;Monday;week 5\nBy;Ann;Sales\n\n',
    '# exported by Ann\n# on Monday\n',
    '# a; b; c\n',
    'Person;;Order\n',
    'Key;Person;Order\n',
  ])('is refused below %j, and the hint leads to its items', async (title) => {
    const error = (await read(title + table).catch((thrown: unknown) => thrown)) as InputError;
    expect(error.message).toContain('x.csv seems to have a title');
    const skipRows = Number(/--set skip-rows=(\d+)/.exec(error.details.hint ?? '')?.[1]);
    for (const chunkBytes of [1, 1_000]) expect(await read(title + table, { skipRows, chunkBytes })).toEqual(items);
  });

  it.each([
    ['Export\n', 'Ann;Ulm;1,50 €\nBob;Hof;2,75 €\n'],
    ['Export\n\n', 'Ann;1,50;Ulm\nBob;2,75;Hof\n'],
    ['Export, May\n', 'Ann;Ulm;1,50\nBob;Hof;2\n'],
    ['Export\n', 'Ann;Ulm;1,50 €\nBob;Hof;2,75 €\nEnd, at last\n'],
  ])('with decimal commas gets the hint that keeps its first row: %j, %j', (title, rows) =>
    expect(read(`${title}Name;Ort;Betrag\n${rows}`)).rejects.toMatchObject({
      details: { hint: expect.stringContaining(`skip-rows=${title.split('\n').length - 1};`) },
    }),
  );

  it('is refused with the name of a sheet', () =>
    expect(read(table, { sheet: 'May' })).rejects.toThrow('has no sheet "May"'));

  it('is refused with a title also if it has no name, or if a command names a column', async () => {
    await expect(read(`Survey\n${table}`, {}, 'standard input')).rejects.toThrow('a title');
    const command = { readsLines: true, isNamedField: (field: string) => field === 'price' };
    await expect(read(`Survey\n${table}`, command)).rejects.toThrow('a title');
  });

  it('is refused with a row of units, unless that row is meant as an item', async () => {
    const text = table.replace('\n', '\n;;EUR\n');
    await expect(read(text)).rejects.toThrow('row 2 is "EUR"');
    expect(await read(text, { header: true })).toHaveLength(3);
  });

  it('is not read as lines because a cell has a line break', async () => {
    const text = 'id,name,city\r\n1,"A\nB",C\r\n2,D,E\r\n';
    const rows = [
      { id: '1', name: 'A\nB', city: 'C' },
      { id: '2', name: 'D', city: 'E' },
    ];
    expect(await read(text, {}, 'x.txt')).toEqual(rows);
    const withTabs = text.replaceAll(',', '\t');
    await expect(read(withTabs, {}, 'x.txt')).rejects.toMatchObject({
      details: { hint: expect.stringContaining('--format csv --colsep tab') },
    });
    expect(await read(withTabs, { format: 'csv', delimiter: '\t' }, 'x.txt')).toEqual(rows);
  });

  it('names the delimiter that keeps the decimal commas of a single column', async () => {
    const text = 'price\n1,50\n2,75\n';
    await expect(read(text)).rejects.toMatchObject({ details: { hint: expect.stringContaining("--colsep ';'") } });
    expect(await read(text, { delimiter: ';' })).toEqual([{ price: '1,50' }, { price: '2,75' }]);
  });

  it('counts the skipped lines in an error', () =>
    expect(read(`Survey\n\n${table}3\n`, { skipRows: 2 })).rejects.toThrow('line 6 does not have'));

  it.each([
    ',a,b\nx,y,z\nu,v,w\n',
    ',a\n0,1\n1,2\n',
    '#id,name\nx,y\nu,v\n',
    'a,b,\nx,y,\nu,v,note\n',
    'a,b,c\nx,unknown,unknown\ny,1,2\nz,3,4\n',
    'a,b\nx;y,u\nz;w,v\n',
    '# a,b\n',
  ])('has its header in the first row: %j', async (text) =>
    expect(await read(text)).toHaveLength(text.split('\n').length - 2),
  );

  it.each([
    ['rows of delimiters', `;;\n${table};;\n;\n`],
    ['lines of spaces', `  \n${table.replace('3\n', '3\n \t\n ; ; \n')}`],
    ['a space after each delimiter', table.replaceAll(';', '; ')],
    ['a space before each quote', 'id, "name", price\n1, "Ann", 3\n2,   "Zoë à", 4\n'],
    ['aligned columns', 'id ; name  ; price\n 1 ; Ann   ;     3\n 2 ; Zoë à ;     4\n'],
    ['spaces after some names', table.replace('name', 'name ')],
    ['CR as its line end', table.replaceAll('\n', '\r')],
  ])('has the same items with %s', async (_, text) => {
    expect(await read(text)).toEqual(items);
    expect(await read(text, { format: 'csv' }, 'standard input')).toEqual(items);
  });

  it.each([
    ['x.tsv', table, { delimiter: ';' }, "use --colsep ';' or --colsep tab"],
    ['x.csv', table.replaceAll(';', '|'), { delimiter: '|' }, "use --colsep '|' or"],
    [
      'x.tsv',
      table.replaceAll(';', '\t').replace('Ann', '"Ann"'),
      { format: 'csv', delimiter: 'tab' },
      '--format csv --colsep tab',
    ],
  ] as const)('is refused as %s if its syntax is not clear: %j', async (name, text, options, hint) => {
    await expect(read(text, {}, name)).rejects.toMatchObject({ details: { hint: expect.stringContaining(hint) } });
    const command = { readsLines: true, isNamedField: (field: string) => field === 'price' };
    await expect(read(text, command, name)).rejects.toMatchObject({ name: 'InputError' });
    expect(await read(text, options, name)).toEqual(items);
  });

  it('is refused for quotes between tabs also if its head ends inside a field', () =>
    expect(read(`a\tb\n"x,y"\t"${'z'.repeat(70_000)}"\n`, { chunkBytes: 10_000 }, 'x.tsv')).rejects.toThrow(
      'are in quotes',
    ));

  it('gives lines to a command that names no column', async () => {
    const command = { readsLines: true, isNamedField: () => false };
    expect(await read('', command)).toEqual([]);
    expect(await read('a\n', command, 'x.txt')).toEqual(['a']);
  });

  it('keeps quotes between tabs if some enclose no field', async () =>
    expect(await read('a\tb\n"x"\t27"\n', {}, 'x.tsv')).toEqual([{ a: '"x"', b: '27"' }]));

  it('keeps the spaces that belong to a value', async () => {
    expect(await read('a,b\n x, y \n')).toEqual([{ a: ' x', b: ' y ' }]);
    expect(await read('a, b, c\n" x", "y, z ", \n')).toEqual([{ a: ' x', b: 'y, z ', c: null }]);
  });

  it('with one column counts the empty lines between its values', async () =>
    expect(await readFiles({ 'x.csv': '\nname\nAnn\n\n \nBob\n""\n\n' })).toEqual({
      items: [{ name: 'Ann' }, { name: 'Bob' }, { name: '' }],
      summary: 'rows of x.csv (name); 2 empty lines are skipped (write "" for an empty item)',
    }));

  it('names at most three doubtful rows', async () => {
    const files = Object.fromEntries([...'abcd'].map((name) => [`${name}.csv`, `${table}Total;;7\n`]));
    expect((await readFiles(files)).summary.match(/Total/g)).toHaveLength(3);
  });

  it('names a row that is possibly no item', async () => {
    expect(await summarize(`${table}Total;;7\n`)).toContain('the last row, "Total", is an item too');
    expect(await summarize('a,b\nAnn,absent\nBob,1\nCy,2\n')).toContain('"Ann, absent" is an item');
  });
});

describe('a text', () => {
  it.each([
    ['a\rb\r', ['a', 'b']],
    ['{"a":1}\r{"a":2}', [{ a: 1 }, { a: 2 }]],
    ['10 %\r99 %\nb\n', ['10 %\r99 %', 'b']],
  ])('has lines that end in CR, unless it has LF: %j', async (text, lines) =>
    expect(await read(text, { chunkBytes: 1 }, 'x.txt')).toEqual(lines),
  );

  it.each([
    ['windows-1252', '80fc', '€ü'],
    ['shift_jis', '955c8ea6', '表示'],
    ['cp932', '8740', '①'],
    ['windows-949', '8c63', '똠'],
    ['big5-hkscs', '9068', '邨'],
    ['utf-16le', 'e900', 'é'],
    ['utf-8', 'feff00e9', 'é'],
    ['utf-8', '425a6821', 'BZh!'],
    ['windows-1252', 'efbbbfc3a9', 'é'],
  ])('is read as %s, unless it has a byte order mark: %s', async (encoding, hex, text) =>
    expect(await read(Buffer.from(hex, 'hex'), { encoding, chunkBytes: 1 }, 'x')).toEqual([text]),
  );

  it('is refused if it does not fit its encoding, or if that is unknown', async () => {
    await expect(read(Buffer.of(0x95), { encoding: 'sjis' })).rejects.toThrow('x.csv is not valid sjis');
    await expect(read('a', { encoding: 'ansi' })).rejects.toThrow('"ansi" is not a known encoding');
  });
});

it('quotes after several spaces are removed only if they enclose the whole value', async () => {
  const { items } = await readFiles({ 'x.csv': 'id, name\n1,  "a" or "b"\n2,  "a ""b"""\n' });
  expect(items).toEqual([
    { id: '1', name: '"a" or "b"' },
    { id: '2', name: 'a "b"' },
  ]);
});
