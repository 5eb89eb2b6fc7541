import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import { InputSummary } from '../core/input-summary.js';
import { openFiles, readFiles } from '../testing/read-files.js';
import { writeTable } from '../write-table.js';

type Options = Parameters<typeof readFiles>[1];

const formatRelation = (id: string, type: string, target: string): string =>
  `<Relationship Id="${id}" Type="http://x/${type}" Target="${target}"/>`;

/** Returns a workbook with these rows in its sheets. A sheet whose name begins with a dot is hidden. */
function createWorkbook(sheets: Readonly<Record<string, string>>, texts = '', settings = ''): Buffer {
  const names = Object.keys(sheets);
  const listed = names.map(
    (name, at) => `<sheet name="${name}" state="${name.startsWith('.') ? 'hidden' : 'visible'}" r:id="s${at}"/>`,
  );
  const relations = [
    ...names.map((_, at) => formatRelation(`s${at}`, 'worksheet', `/xl/worksheets/${at}.xml`)),
    formatRelation('t', 'sharedStrings', 'texts.xml'),
    formatRelation('f', 'styles', 'styles.xml'),
  ];
  const parts = {
    '_rels/.rels': `<Relationships>${formatRelation('w', 'officeDocument', 'xl/workbook.xml')}</Relationships>`,
    ...Object.fromEntries(names.map((name, at) => [`xl/worksheets/${at}.xml`, `<x:s>${sheets[name]}</x:s>`])),
    'xl/workbook.xml': `<workbook>${listed.join('')}${settings}</workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${relations.join('')}</Relationships>`,
    'xl/texts.xml': `<sst>${texts}</sst>`,
    'xl/styles.xml':
      '<s><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts><cellStyleXfs><xf/></cellStyleXfs>' +
      '<cellXfs><xf/><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></s>',
  };
  return Buffer.from(zipSync(Object.fromEntries(Object.entries(parts).map(([path, xml]) => [path, strToU8(xml)]))));
}

/** Returns the XML of rows whose cells are divided by commas. */
const toRows = (...rows: string[]): string =>
  rows
    .map((row) => `<row>${row.replaceAll(/([^,]*)(?:,|$)/g, '<c t="inlineStr"><is><t>$1</t></is></c>')}</row>`)
    .join('');

const read = async (file: Buffer, options?: Options, name = 'x.xlsx') =>
  (await readFiles({ [name]: file }, { chunkBytes: 500, ...options })).items;
const table = toRows('id,name', '1,Ann');
const items = [{ id: '1', name: 'Ann' }];

describe('a workbook', () => {
  it('gives the texts of its cells', async () => {
    const texts = '<si><r><t>東</t></r><r><t>京 &amp; &#128512;_x000D_</t></r><rPh><t>とう</t></rPh></si>';
    const cells =
      '<c t="s"><v>0</v></c><c s="1"><v>45322</v></c><c s="2"><f>A1</f><v>1067</v></c>' +
      '<c r="E2" t="b"><v>1</v></c><c r="H2" t="e"><v>#N/A</v></c>';
    expect(
      await read(
        createWorkbook({ a: `${toRows('a,b ,c,d,e')}<row>${cells}</row>${toRows('x', ' ,', 'y', 'z')}` }, texts),
      ),
    ).toEqual([
      { a: '東京 & 😀\r', b: '2024-01-31', c: '01067', d: null, e: 'true', 'column 8': '#N/A' },
      ...['x', 'y', 'z'].map((a) => ({ a, b: null, c: null, d: null, e: null })),
    ]);
  });

  it('has rows also without a name, for a command, and away from the first cell', async () => {
    expect(await read(createWorkbook({ a: table }), { readsLines: true }, 'standard input')).toEqual(items);
    expect(await read(createWorkbook({ a: toRows('', ',id,name', ',1,Ann') }))).toEqual(items);
  });

  it('is refused with a title, which an option skips', async () => {
    const file = createWorkbook({ a: toRows('Survey', '') + table });
    await expect(read(file)).rejects.toMatchObject({ details: { hint: expect.stringContaining('--set skip-rows=2') } });
    expect(await read(file, { skipRows: 2 })).toEqual(items);
  });

  it('is refused if the option skips all its rows', async () => {
    await expect(read(createWorkbook({ a: table }), { skipRows: 2 })).rejects.toThrow('has no rows below row 2');
    expect(await read(createWorkbook({ a: '' }), { skipRows: 2 })).toEqual([]);
  });

  it('needs the name of a sheet only if several visible ones have data', async () => {
    expect(await read(createWorkbook({ empty: '', '.lists': toRows('x'), data: table }))).toEqual(items);
    const file = createWorkbook({ 'My notes': toRows('x'), Data: table });
    const hint = "use --set sheet='My notes' or --set sheet=Data";
    await expect(read(file)).rejects.toMatchObject({ details: { hint } });
    await expect(read(file, { sheet: 'other' })).rejects.toMatchObject({ details: { hint } });
    expect(await read(file, { sheet: 'Data' })).toEqual(items);
    expect(await read(file, { sheet: "'My notes'" })).toEqual(await read(file, { sheet: 'My notes' }));
  });

  it('with one column counts its empty cells', async () =>
    expect((await readFiles({ x: createWorkbook({ a: toRows('name', 'Ann', '', 'Bob') }) })).summary).toContain(
      '1 empty line',
    ));

  it.each([
    ['<row><c><f>1+1</f><v/></c></row>', 'cell A3 has a formula that was not calculated'],
    ['<row><c t="str"><f>A1</f></c></row>', 'cell A3 has a formula that was not calculated'],
    ['<row><c t="s"><v>0</v></c><c t="s"><v>0</v></c></row>', 'row 3 is too long for an item'],
    ['<row><c t="s"><v>1</v></c></row>', 'it has no text 1'],
    ['<row><c r="ZZZZ3"/></row>', 'outside of its sheet'],
    ['<a>'.repeat(100), 'nested too deeply'],
    ['<row>', 'cannot be read as a workbook'],
  ])('is refused with its fault (%#)', (xml, message) =>
    expect(read(createWorkbook({ a: table + xml }, `<si><t>${'a'.repeat(600)}</t></si>`))).rejects.toThrow(message),
  );

  it('has one value in each cell, however a program writes it', async () => {
    const cells =
      '<c t="inlineStr"><v>1.0</v><is><t>1.</t></is></c><c t="inlineStr"><v>x</v></c>' +
      '<c t="b"><v>True</v></c><c t="str"><f>""</f><v/></c>';
    expect(await read(createWorkbook({ a: `${toRows('a,b,c,d')}<row>${cells}</row>` }))).toEqual([
      { a: '1.', b: 'x', c: 'true', d: null },
    ]);
  });

  it('is refused if its program left the calculation to the spreadsheet, unless the formulas are skipped', async () => {
    const create = (rows: string) => createWorkbook({ a: rows }, '', '<calcPr fullCalcOnLoad="1"/>');
    const formula = '<row><c><f>A2*B2</f><v>0</v></c></row>';
    await expect(read(create(table + formula))).rejects.toMatchObject({
      message: 'x.xlsx, cell A3 has a formula that was not calculated',
      details: { hint: expect.stringContaining('Ctrl+Shift+F9') },
    });
    expect(await read(create(formula + table), { skipRows: 1 })).toEqual(items);
  });

  it.each([
    ['name,weight,note', ',kg,', 'Ann,1,x', 'Bob,2,y'],
    ['name,weight,size', ',kg,', 'Ann,1,3', 'Bob,2,4'],
    ['weight,size', 'kg,', '1,3', '2,4'],
  ])('is refused with a row of units, like its CSV file: %s', async (...rows) => {
    await expect(read(createWorkbook({ a: toRows(...rows) }))).rejects.toThrow('row 2 is "kg"');
    await expect(readFiles({ 'x.csv': rows.join('\n') })).rejects.toThrow('row 2 is "kg"');
  });

  it('is refused if it is incomplete, or if the format is another one', async () => {
    const file = createWorkbook({ a: table });
    await expect(read(file.subarray(0, -30))).rejects.toThrow('x.xlsx cannot be read as a workbook');
    await expect(read(file, { format: 'lines' })).rejects.toThrow('x.xlsx is a workbook');
  });

  it('is refused before it unpacks beyond a limit, also if it declares a false size', async () => {
    const file = createWorkbook({ a: table });
    const sizeAt = file.lastIndexOf('xl/worksheets/0.xml') - 22;
    file.writeUInt32LE(2 ** 31 + 1, sizeAt);
    await expect(read(file)).rejects.toThrow('unpacks to more than 2048 MiB');
    file.writeUInt32LE(10, sizeAt);
    await expect(read(file)).rejects.toThrow('cannot be read as a workbook');
  });
});

describe('merged cells', () => {
  const merge = (rows: string, ...ranges: string[]): Buffer =>
    createWorkbook({ a: rows + ranges.map((range) => `<mergeCell ref="${range}"/>`).join('') });

  it('have their value in each row and each column with a name', async () =>
    expect(
      await read(merge(toRows('who,,a,b', 'Ann,,x,y', ',,z', 'Bob,,u,v', ''), 'A1:B1', 'A2:B3', 'C3:D3', 'A4:A5')),
    ).toEqual([
      { who: 'Ann', a: 'x', b: 'y' },
      { who: 'Ann', a: 'z', b: 'z' },
      { who: 'Bob', a: 'u', b: 'v' },
    ]));

  it('hide no title, and give their name to a header in their second row', async () => {
    const file = merge(toRows('Survey', 'id,Person', ',name,town', '1,Ann,Ulm'), 'A1:C1', 'A2:A3', 'B2:C2');
    await expect(read(file)).rejects.toMatchObject({ details: { hint: expect.stringContaining('skip-rows=2') } });
    expect(await read(file, { skipRows: 2 })).toEqual([{ id: '1', name: 'Ann', town: 'Ulm' }]);
  });

  it('count for the size of a row', () =>
    expect(read(merge(toRows('a'.repeat(600)), 'A1:C1'), { header: false })).rejects.toThrow('too long for an item'));
});

it('the numbers, dates and booleans of a workbook keep their types in a workbook of results, and texts stay text', async () => {
  const text = (value: string): string => `<c t="inlineStr"><is><t>${value}</t></is></c>`;
  const rows = [
    `<c><v>12.5</v></c><c s="1"><v>45322</v></c><c t="b"><v>1</v></c><c s="2"><v>10115</v></c><c><v>7</v></c>`,
    `${text('n/a')}<c s="1"><v>45322.5</v></c><c/><c/>${text('8')}`,
  ];
  const file = createWorkbook({ a: `${toRows('é,day,paid,zip,id')}<row>${rows.join('</row><row>')}</row>` });
  const summary = new InputSummary();
  let lines = '';
  for await (const one of openFiles({ 'x.xlsx': file }, { summary, chunkBytes: 500 }))
    lines += String(await buffer(Readable.from(one.lines)));
  const pairs = lines
    .trim()
    .split('\n')
    .map((item) => ({ item, result: '"5"' }));
  const form = { columnTypes: summary.columnTypes };
  const written = await buffer(Readable.from(writeTable('xlsx', () => Readable.from([pairs]), { form })));
  const sheet = strFromU8(unzipSync(written)['xl/worksheets/sheet1.xml']!);
  expect(Array.from(sheet.matchAll(/r="(\w+)"[^<]*<v>([^<]*)/g), ([, cell, value]) => `${cell}=${value}`)).toEqual([
    ...['A2=12.5', 'B2=45322', 'C2=1', 'B3=45322.5'],
  ]);
  expect(await read(written)).toMatchObject(await read(file));
});
