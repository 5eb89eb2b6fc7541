import { strToU8, zipSync } from 'fflate';
import { readFiles } from '../testing/read-files.js';

type Options = Parameters<typeof readFiles>[1];

const formatRelation = (id: string, type: string, target: string): string =>
  `<Relationship Id="${id}" Type="http://x/${type}" Target="${target}"/>`;

/** Returns a workbook with these rows in its sheets. A sheet whose name begins with a dot is hidden. */
function createWorkbook(sheets: Readonly<Record<string, string>>, texts = ''): Buffer {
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
    'xl/workbook.xml': `<workbook>${listed.join('')}</workbook>`,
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
    ['<row><c><f>1+1</f><v/></c></row>', 'cell A3 has a formula without a stored result'],
    ['<row><c t="s"><v>0</v></c><c t="s"><v>0</v></c></row>', 'row 3 is too long for an item'],
    ['<row><c t="s"><v>1</v></c></row>', 'it has no text 1'],
    ['<row><c r="ZZZZ3"/></row>', 'outside of its sheet'],
    ['<a>'.repeat(100), 'nested too deeply'],
    ['<row>', 'cannot be read as a workbook'],
  ])('is refused with its fault (%#)', (xml, message) =>
    expect(read(createWorkbook({ a: table + xml }, `<si><t>${'a'.repeat(600)}</t></si>`))).rejects.toThrow(message),
  );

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
