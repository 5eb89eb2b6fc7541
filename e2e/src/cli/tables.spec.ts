// @tier ci
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDas } from '../support/command-line.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.twoNodes);
const das = (...words: string[]) => runDas(running, folder, ...words);
const read = (name: string) => readFile(join(folder, name), 'utf8');

beforeAll(() =>
  writeFiles(folder, {
    'show.py': 'def map(row): return row\n',
    'check.py': 'def map(row):\n    if row["id"] == "2": raise ValueError("no")\n    return {"sum": "=1+1"}\n',
  }),
);

it('a table from Excel returns in its form, with its failed rows and without formulas', async () => {
  await writeFile(join(folder, 'in.csv'), Buffer.from('Survey;\r\nid;price\r\n007;5 \x80\r\n2;6\r\n', 'latin1'));
  const input = ['--input', 'in.csv', '--encoding', 'windows-1252'];
  expect(await das('run', 'check.py', ...input)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--set skip-rows=1'),
  });
  const job = readJobId(await das('run', 'check.py', ...input, '--set', 'skip-rows=1', '--retries', '1'));
  const table = "\ufeffid;price;sum;$error\r\n007;5 €;'=1+1;\r\n2;6;;ValueError: no\r\n";
  expect((await das('results', job, '--partial', '-o', 'out.csv')).stderr).toContain("1 cell has a leading '");
  expect(await read('out.csv')).toBe(table);

  await das('retry', job, '--tolerate', '1', '-o', 'raw.csv', '--raw-cells');
  expect(await read('raw.csv')).toBe(table.replace("'", ''));

  await das('results', job, '--partial', '-o', 'out.xlsx');
  const { stdout } = await das('run', 'show.py', '--input', 'out.xlsx', '--set', 'sheet=Results', '--sample', '1');
  expect(JSON.parse(stdout)).toEqual({ id: '007', price: '5 €', sum: '=1+1', $error: null });
});

it('a number of a workbook is a number in the workbook of results', async () => {
  await das('run', 'show.py', '--grid', 'price=12.5,3', '-o', 'prices.xlsx');
  await das('run', 'show.py', '--input', 'prices.xlsx', '-o', 'again.xlsx');
  expect(await readFile(join(folder, 'again.xlsx'))).toEqual(await readFile(join(folder, 'prices.xlsx')));
});

it('the table of a cancelled job counts the items that are missing', async () => {
  const words = ['--range', '0:3', '--detach', '--sandbox', '--command', 'sleep 600'];
  const job = (await das('run', ...words)).stdout.trim();
  await das('cancel', job);
  await running.waitForEnd(job);
  const response = await running.node(1).open(api.getRows, { job, format: 'csv', partial: true });
  expect(await response.text()).toBe('$error\nthe job was cancelled before 3 of its 3 items had ended\n');
});
