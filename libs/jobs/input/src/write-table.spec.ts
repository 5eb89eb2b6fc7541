import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { InputSummary } from './core/input-summary.js';
import { formatMembers, listMembers } from './core/json-text.js';
import { formatRow } from './core/table.js';
import { parseExactJson } from './exact-json.js';
import { readItems } from './read-items.js';
import { readParquet } from './read-parquet.js';
import { TableError, type WriteOptions } from './table-format.js';
import { peekTableForm } from './table-form.js';
import { createSheetFormat } from './xlsx/write-sheet.js';
import { writeTable } from './write-table.js';

type Format = Parameters<typeof writeTable>[0] | 'jsonl';
type Pairs = [item: string | undefined, result: string][];

function write(format: Format, given: Pairs, options?: WriteOptions): Promise<Buffer> {
  const pairs = given.map(([item, result]) => ({ item, result }));
  return buffer(
    Readable.from(
      format === 'jsonl' ? pairs.map(formatRow) : writeTable(format, () => Readable.from([pairs]), options),
    ),
  );
}
const writeText = async (format: Format, ...pairs: Pairs) => String(await write(format, pairs));

/** Returns the items of a file as JSON texts, like `--input NAME`. */
async function read(name: string, content: Buffer, header?: boolean): Promise<string[]> {
  const bytes = name.endsWith('.parquet')
    ? readParquet(name, new Uint8Array(content).buffer)
    : Readable.from([content]);
  const options = {
    format: 'auto',
    header,
    readsLines: false,
    itemBytesMax: 2 ** 20,
    summary: new InputSummary(),
  } as const;
  let all = '';
  for await (const { lines } of readItems(Readable.from([{ name, bytes }]), options))
    all += await text(Readable.from(lines));
  return all.split('\n').slice(0, -1);
}

describe('a table', () => {
  it('has the columns of all rows, with errors last', async () =>
    expect(
      await writeText(
        'csv',
        ['{"a":0,"b":0}', '{"$error":{"message":"no"}}'],
        ['{"a":1,"b":1}', '{"a":1,"b":1,"c":null,"d":""}'],
        ['{"a":2,"b":2}', '{"a":2,"b":3,"d":"x,\\"y\\""}'],
      ),
    ).toBe('a,b,result.b,c,d,$error\n0,0,,,,no\n1,1,1,,"",\n2,2,3,,"x,""y""",\n'));

  it('has a row for each object of a list, and a cell for any other list', async () => {
    expect(await writeText('csv', ['0', '[]'], ['1', '[ {"a":1}, {"b":[2]} ]'])).toBe('item,a,b\n0,,\n1,1,\n1,,[2]\n');
    expect(await writeText('tsv', ['0', '[]'], ['1', '[{},1]'])).toBe('item\tresult\n0\t[]\n1\t[{},1]\n');
  });

  it('has quotes between tabs only where necessary', async () => {
    expect(await writeText('tsv', ['"27\\" a,b"', 'null'])).toBe('item\tresult\n27" a,b\t\n');
    expect(await writeText('tsv', ['1', '"x\\ty"'])).toBe('"item"\t"result"\n1\t"x\ty"\n');
  });

  it('has one column for the fields beyond the limit', async () => {
    const wide = JSON.stringify(Object.fromEntries(Array.from({ length: 2_001 }, (_, at) => [`k${at}`, at])));
    expect(await writeText('csv', [undefined, wide])).toMatch(/,k1999,\$more\n0,.*,1999,"\{""k2000"":2000\}"\n$/);
  });

  it.each(['csv', 'xlsx', 'parquet'] as const)('can be written in several pieces: %s', async (format) => {
    const rows = Array.from({ length: 300 }, (_, at) => `{"a":"${String(at).padEnd(2_000)}"}`);
    expect(await read(`r.${format}`, await write(format, [[undefined, `[${rows.join()}]`]]))).toEqual(rows);
  });
});

describe('a table for a spreadsheet', () => {
  const pairs: Pairs = [
    ['{"=a":"=1+1","b":-5}', '[{"=a":"=1+1","c":"@SUM(1)"},{"=a":"=1+1","c":"x;=1"}]'],
    ['{"=a":"@ann","b":"-5"}', '{"=a":"@ann","c":"+49 170 1234"}'],
  ];

  it('has an apostrophe before each formula, and counts them', async () => {
    const onGuarded = jest.fn();
    expect(String(await write('csv', pairs, { onGuarded }))).toBe(
      `'=a,b,c\n'=1+1,-5,'@SUM(1)\n'=1+1,-5,"x;=1"\n@ann,-5,+49 170 1234\n`,
    );
    expect(onGuarded.mock.calls).toEqual([[4]]);
  });

  it('has unchanged cells for a program', async () =>
    expect(String(await write('tsv', pairs, { rawCells: true }))).toMatch(/^=a\tb\tc\n=1\+1\t-5\t@SUM\(1\)\n/));

  it.each([
    ['in.csv', '\ufeffa;b\r\n1,5;x\r\n', '\ufeffa;b\r\n1,5;"x;y"\r\n'],
    ['in.csv.gz', gzipSync('a;b\n1;2\n'), 'a;b\n1,5;"x;y"\n'],
    ['in.tsv', Buffer.from('\ufeffa\tb\n', 'utf16le'), '\ufeffa,b\n"1,5",x;y\n'],
    ['in.jsonl', '\ufeff1\r\n', 'a,b\n"1,5",x;y\n'],
  ])('has the form of the input %s', async (name, content, expected) => {
    const given = Readable.from([{ name, bytes: Readable.from([Buffer.from(content)]) }]);
    const { files, form } = await peekTableForm(given, { format: 'auto' });
    for await (const { bytes } of files) expect(await buffer(bytes)).toEqual(Buffer.from(content));
    expect(String(await write('csv', [[undefined, '{"a":"1,5","b":"x;y"}']], { form }))).toBe(expected);
  });

  it('keeps all texts and digits as .xlsx, and has the same bytes each time', async () => {
    const values = [
      '"=1+1"',
      '"007"',
      '" <é😀>&\\r\\n\\u0000_x0041_ "',
      '9007199254740993',
      '0.1',
      '1e400',
      'true',
      '[1]',
    ];
    const rows: Pairs = values.map((value) => ['"x"', value]);
    const file = await write('xlsx', rows);
    const items = (await read('r.xlsx', file)).map((item) => (JSON.parse(item) as { result: string }).result);
    expect(items).toEqual(values.map((value) => (value.startsWith('"') ? JSON.parse(value) : value) as string));
    expect(await write('xlsx', rows)).toEqual(file);
  });

  it('is refused as .xlsx if a cell or the sheet would be cut', async () => {
    await expect(write('xlsx', [['1', `"${'a'.repeat(32_768)}"`]])).rejects.toThrow('longer than a cell');
    expect(() => createSheetFormat({}).open([], { rowCount: 2 ** 20, hasBlankRow: false })).toThrow(
      'a sheet has 1048575',
    );
  });
});

describe('a table of awkward values', () => {
  const pieces = [...'a ",;\t\n\r\\é😀\ufeff\u2028', '\r\n', 'null', '007', '1.10', 'sep=', '__proto__', 'a.b', 'a@b'];
  const unit = fc.oneof({ arbitrary: fc.constantFrom(...pieces), weight: 100 }, fc.constantFrom('\0', '\ud800'));
  const kinds = [
    fc.string({ unit, maxLength: 3 }).map((value) => JSON.stringify(value)),
    fc.constantFrom('true', 'false'),
    fc.constantFrom('0', '-1', '9007199254740993', '-9223372036854775808', '9223372036854775808'),
    fc.constantFrom('1', '0.0', '-0.0', '1.10', '5e-324', '1e+21', '0.30000000000000004'),
    fc.constantFrom('0.5', '1e400', '1e-400', '0.12345678901234567890123', '9007199254740993'),
    fc.constantFrom('[]', '{}', '[{"a":null}]', '{"a":["\\n",12345678901234567890]}'),
  ];
  const tables = fc.integer({ min: 0, max: 6 }).chain((length) => {
    const cells = [...kinds, fc.oneof(...kinds)].map((kind) =>
      fc.array(fc.option(kind, { nil: 'null' }), { minLength: length, maxLength: length }),
    );
    const column = fc.tuple(fc.string({ unit, minLength: 1, maxLength: 2 }), fc.oneof(...cells));
    return fc
      .uniqueArray(column, { minLength: 1, maxLength: 4, selector: ([name]) => name })
      .map((columns) =>
        Array.from({ length }, (_, at) => formatMembers(columns.map(([name, values]) => [name, values[at] ?? '']))),
      );
  });
  const toCells = (rows: string[], parse: (json: string) => unknown) =>
    rows.map((row) => Array.from(listMembers(row) ?? [], ([name, json]) => [name, parse(json)]));
  const toText = (json: string): unknown => (/^["n]/.test(json) ? JSON.parse(json) : json);
  const hasValue = (row: string) => [...(listMembers(row)?.values() ?? [])].some((json) => json !== 'null');
  const mayBeRefused = (row: string) =>
    /\\u0000|\\ud800|^\{"sep=|[{,]"\ufeff/.test(row) || [...(listMembers(row)?.values() ?? [])].join() === 'null';

  it.each<[string, Format]>([
    ['r.csv', 'csv'],
    ['r.tsv', 'tsv'],
    ['r.csv.gz', 'csv'],
    ['r.jsonl', 'jsonl'],
    ['r.parquet', 'parquet'],
  ])('is read back unchanged from %s, or is refused', (name, format) =>
    fc.assert(
      fc.property(tables, async (rows) => {
        const written = await write(
          format,
          rows.map((row) => [undefined, row]),
          { rawCells: true },
        ).catch((error: Error) => error);
        if (!Buffer.isBuffer(written))
          return expect({ written, some: rows.some(mayBeRefused) }).toEqual({
            written: expect.any(TableError),
            some: true,
          });
        const file = name.endsWith('.gz') ? gzipSync(written) : written;
        const items = await read(name, file).catch((error: Error) => {
          // If a name is a number and the next row has only quoted cells, nothing shows that there is a header. The reader then asks.
          expect(error.message).toMatch(/looks like data|two header rows/);
          return read(name, file, true);
        });
        const isText = format === 'csv' || format === 'tsv';
        expect(toCells(items, parseExactJson)).toEqual(
          toCells(isText ? rows.filter(hasValue) : rows, isText ? toText : parseExactJson),
        );
      }),
    ),
  );

  it('can have numbers as names', async () =>
    expect(await read('r.csv', await write('csv', [[undefined, '{"2024":1}']]))).toEqual(['{"2024":"1"}']));

  it.each(['{"":1}', '{"sep=a":1}', '{"\\ufeffa":1}', '{}', 'null'])(
    'is refused if a reader would lose a name or a row: %s',
    (result) => expect(writeText('csv', [undefined, result])).rejects.toThrow(TableError),
  );
});
