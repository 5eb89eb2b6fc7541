// @tier release
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import type { Page } from 'playwright-core';
import { checkState, loseNextResponse, readScript, typeScript } from '../support/browser.js';
import { script } from '../support/harness.js';
import { visitorsForTests } from '../support/visitors.js';

const { visit } = visitorsForTests();
const folder = createTestFolder();
let version = 0;

/** Writes a file with a new time of modification. */
function save(name: string, text: string | Buffer): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  version += 1;
  utimesSync(path, 1e9 + 10 * version, 1e9 + 10 * version);
  return path;
}

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();

async function choose(page: Page, button: string, path: string): Promise<void> {
  const chooser = page.waitForEvent('filechooser');
  await click(page, button);
  await (await chooser).setFiles(path);
}

async function enterLines(page: Page, lines: string): Promise<void> {
  await click(page, 'Lines');
  await page.getByRole('textbox', { name: 'Lines' }).fill(lines);
}

/** Submits the form, and returns the results of the job as the page shows them. */
async function run(page: Page): Promise<string> {
  await page.keyboard.press('Control+Enter');
  return page.getByRole('region', { name: 'Results', exact: true }).locator('pre').innerText();
}

it('asks again for variables and files after a reload, but not after a visit to another page', async () => {
  const { page } = await visit('/submit', { bypassCSP: true });
  await typeScript(page, 'import os\ndef map(line): return os.environ["FACTOR"] + open("ref.txt").read()');
  await enterLines(page, 'a');
  const enter = async (): Promise<void> => {
    const field = page.getByLabel(/^--env/);
    await field.evaluate(
      (input: { closest(name: string): { open: boolean } | null }) =>
        Object.assign(input.closest('details') ?? {}, { open: true }) && 0,
    );
    await field.fill('FACTOR=3');
    await choose(page, 'Add files', save('ref.txt', 'x'));
    await page.getByText('1 file, ').waitFor();
    await page.getByText('Draft saved').waitFor();
  };
  await enter();
  await page.reload();
  await page.getByRole('note').getByText('the variable FACTOR, the included file ref.txt').waitFor();
  await page.keyboard.press('Control+Enter');
  await page.getByRole('alert').getByText('Nothing was submitted').waitFor();
  expect(await checkState(page, 'missing')).toEqual([]);
  await enter();
  await page.getByRole('link', { name: 'Jobs', exact: true }).click();
  await page.getByRole('link', { name: 'Submit a job' }).click();
  await readScript(page);
  expect(await run(page)).toBe('"3x"');
});

it('has a field for each flag that a hint names, and uses a format for only one input', async () => {
  const { page } = await visit('/submit', { viewport: { width: 1_280, height: 400 } });
  await typeScript(page, 'def map(item): return str(item)');
  await click(page, 'Files');
  await choose(page, 'Choose files', save('a.csv', 'a;b,c\n1;2,3\n'));
  await page.evaluate('scrollTo(0, 1e6)');
  await page.keyboard.press('Control+Enter');
  await page.getByRole('alert').getByText('--colsep').waitFor();
  await page.waitForFunction(`document.querySelector('[role=alert]').getBoundingClientRect().top >= 52`);
  await page.getByLabel('--colsep').fill(';');
  expect(await run(page)).toContain("'b,c'");
  await page.goBack();
  await page.getByLabel('--format').selectOption('csv');
  await enterLines(page, 'x;y\nz;w');
  expect(await run(page)).toBe('"x;y"\n"z;w"');
});

it('reads a table from Excel, says what it skips, and reads its own workbook', async () => {
  const { page } = await visit('/submit');
  await typeScript(page, 'def map(row): return "got " + row["price"]');
  await click(page, 'Files');
  await choose(page, 'Choose files', save('e.csv', Buffer.from('Prices\r\nprice\r\n\r\n5 \x80\r\n', 'latin1')));
  await page.getByLabel('--encoding').fill('windows-1252');
  await page.getByLabel('--set skip-rows').fill('1');
  expect(await run(page)).toBe('"got 5 €"');
  await page.getByText('1 empty line is skipped').waitFor();
  await page.goto(`${page.url()}/results`);
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Excel' }).click();
  const workbook = join(folder, 'e.xlsx');
  await (await download).saveAs(workbook);
  await page.getByRole('link', { name: 'Jobs', exact: true }).click();
  await page.getByRole('link', { name: 'Submit a job' }).click();
  await choose(page, 'Choose files', workbook);
  await page.getByLabel('--set sheet').fill('Results');
  expect(await run(page)).toBe('"got 5 €"');
});

it('does not send a renamed parameter, even before the form has checked the script', async () => {
  const { page } = await visit('/submit');
  const withParameter = (name: string) => `PARAMS = {"${name}": 1}\ndef map(item, params): return params["${name}"]`;
  await typeScript(page, withParameter('before'));
  await page.getByRole('spinbutton', { name: 'before' }).fill('5');
  await enterLines(page, 'a');
  await typeScript(page, withParameter('after'));
  expect(await run(page)).toBe('1');
});

it('opens the new text of an edited script, and names an input file that has changed', async () => {
  const { page } = await visit('/submit');
  for (const word of ['first', 'second']) {
    await choose(page, 'Open files', save('own.py', `def map(line): return line  # ${word}\n`));
    await page.getByText(`# ${word}`).waitFor();
  }
  await choose(page, 'Open files', save('items.txt', 'old\n'));
  await page.getByText('items.txt, ').waitFor();
  const path = save('items.txt', 'newer\n');
  await page.keyboard.press('Control+Enter');
  await page.getByRole('alert').getByText('items.txt has changed on the disk').waitFor();
  await choose(page, 'Choose files', path);
  await page.getByText('items.txt, 6').waitFor();
  expect(await run(page)).toBe('"newer"');
});

it('asks before an example, a file or a clone replaces typed work', async () => {
  const { page, open, rest } = await visit('/submit');
  const { id } = await rest.submit({
    name: 'old',
    code: script('def map(n): return "cloned"'),
    input: { range: [0, 1] },
  });
  await typeScript(page, '# typed');
  const replacements = [
    () => page.getByLabel('Examples').selectOption('Count words'),
    () => choose(page, 'Open files', save('other.py', '# other')),
    () => open(`/submit?from=${id}`),
  ];
  for (const replace of replacements) {
    await replace();
    await click(page, 'Keep my changes');
    expect(await readScript(page)).toBe('# typed');
  }
  await open(`/submit?from=${id}`);
  await click(page, 'Replace them');
  await page.getByText('"cloned"').waitFor();
  await page.getByLabel('Examples').selectOption('Count words');
  await page.getByText('Counts the words').waitFor();
});

it('keeps a draft of 5.6 MB, gives it to a new tab, and keeps the drafts of two tabs apart', async () => {
  const { page, open } = await visit('/submit');
  const readLength = (tab: Page) =>
    tab.getByRole('textbox', { name: 'Lines' }).evaluate((field: { value: string }) => field.value.length);
  await typeScript(page, '# first');
  await click(page, 'Lines');
  // The keyboard of Playwright needs minutes for so many lines.
  await page.getByRole('textbox', { name: 'Lines' }).waitFor();
  await page.evaluate(`{
    const field = document.querySelector('[aria-label=Lines]');
    field.setRangeText(('x'.repeat(999) + '\\n').repeat(5600));
    field.dispatchEvent(new Event('input', { bubbles: true }));
  }`);
  await page.getByText('Draft saved').waitFor();
  const second = await page.context().newPage();
  await open('/submit', second);
  expect(await readScript(second)).toEqual('# first');
  expect(await readLength(second)).toEqual(5_600_000);
  await typeScript(second, '# second');
  await second.getByText('Draft saved').waitFor();
  await page.reload();
  expect(await readScript(page)).toEqual('# first');
  expect(await readLength(page)).toEqual(5_600_000);
});

it('says that a job exists if the user changes the form after a lost response, and repeats a job only once', async () => {
  const { page, rest } = await visit('/submit');
  const countJobs = async () => (await rest.call(api.listJobRows, {})).rows.length;
  await typeScript(page, 'def map(n): return 1');
  await loseNextResponse(page, /\/v1\/jobs$/);
  await page.keyboard.press('Control+Enter');
  await page.getByRole('alert').waitFor();
  await enterLines(page, 'a');
  await page.keyboard.press('Control+Enter');
  await page.getByText('The last submission has created a job').waitFor();
  expect(await countJobs()).toEqual(1);
  expect(await run(page)).toEqual('1');
  await loseNextResponse(page, /\/retry$/);
  await click(page, 'Run again');
  await page.getByRole('alert').waitFor();
  await page.reload();
  await click(page, 'Run again');
  await page.getByText('continues').waitFor();
  expect(await countJobs()).toBe(3);
});

it('is not offered to a token that can only read', async () => {
  const { page, open } = await visit('/jobs', { scopes: ['read'] });
  await page.getByText('There are no jobs yet.').waitFor();
  expect(await page.locator('a[href^="#/submit"]').count()).toBe(0);
  await open('/submit');
  await page.getByRole('heading', { name: 'Your token cannot submit jobs' }).waitFor();
});
