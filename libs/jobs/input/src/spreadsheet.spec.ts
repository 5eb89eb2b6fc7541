// @tier release
// @needs calc
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import type { WriteOptions } from './table-format.js';
import { readFiles } from './testing/read-files.js';
import { writeTable } from './write-table.js';

/* LibreOffice opens the tables of results, and saves a workbook. */

jest.setTimeout(180_000);
const folder = createTestFolder();
const texts = [
  '=1+1',
  '=HYPERLINK("http://127.0.0.1/","x")',
  ' =2+2',
  '+SUM(1)',
  '-1+ABS(1)',
  '@SUM(1)',
  'a;=3+3',
  'a,=4+4',
  'a\t=5+5',
  'a\n=6+6',
  '007',
  '12345678901234567890',
];

/** Converts a file. In text, each usual delimiter divides the fields, spaces are trimmed, and formulas run. */
async function convert(name: string, extension: string): Promise<Buffer> {
  const filter = name.endsWith('sv')
    ? ['--infilter=CSV:44/59/9,34,76,1,,1033,false,true,false,false,true,-1,true']
    : [];
  const profile = `-env:UserInstallation=file://${folder}/profile`;
  const words = [profile, '--headless', ...filter, '--convert-to', extension, '--outdir', 'out', name];
  await promisify(execFile)('soffice', words, {
    cwd: folder,
    env: { PATH: '/usr/bin:/bin', HOME: folder, TMPDIR: folder },
  });
  return readFile(join(folder, 'out', name.replace(/\w+$/, extension)));
}

async function open(format: 'csv' | 'tsv' | 'xlsx', options?: WriteOptions): Promise<string> {
  const pairs = texts.map((text) => ({ item: '1', result: JSON.stringify({ '=7+7': text }) }));
  await writeFile(
    join(folder, `t.${format}`),
    writeTable(format, () => Readable.from([pairs]), options),
  );
  return String(await convert(`t.${format}`, 'fods'));
}

describe('LibreOffice', () => {
  it('runs the formulas in raw cells', async () =>
    expect(await open('csv', { rawCells: true })).toContain('table:formula='));

  it.each(['csv', 'tsv', 'xlsx'] as const)('runs no formula in %s', async (format) => {
    const sheet = await open(format);
    expect(sheet).toContain('=1+1</text:p>');
    expect(sheet).not.toContain('table:formula=');
  });

  it('keeps the texts of a workbook', async () => {
    await open('xlsx');
    const { items } = await readFiles(
      { 'x.xlsx': await convert('t.xlsx', 'xlsx') },
      { header: true, chunkBytes: 1_000 },
    );
    expect(items).toEqual(texts.map((text) => ({ item: '1', '=7+7': text })));
  });

  it('saves a workbook that gives the items of its CSV file', async () => {
    const table = 'name,price,day\nZoë 😀,1200.75,2024-01-31\nBob,,1999-12-31\n';
    await writeFile(join(folder, 's.csv'), table);
    const { items } = await readFiles({ 's.xlsx': await convert('s.csv', 'xlsx') }, { chunkBytes: 1_000 });
    expect(items).toEqual((await readFiles({ 's.csv': table })).items);
  });
});
