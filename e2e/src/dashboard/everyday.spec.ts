// @tier ci
import { readFile } from 'node:fs/promises';
import { api } from '@das/contracts';
import type { Page } from 'playwright-core';
import { signIn, typeScript } from '../support/browser.js';
import { script } from '../support/harness.js';
import { visitorsForTests } from '../support/visitors.js';

const { running, visit } = visitorsForTests();
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const expectAlert = (page: Page, text: string | RegExp) => page.getByRole('alert').getByText(text).waitFor();
const submit = (page: Page) => page.keyboard.press('Control+Enter');

it('starts a job at a local time, tries it at once, and asks about a time in the past', async () => {
  const { page, open, rest } = await visit('/submit', { timezoneId: 'Asia/Calcutta' });
  await typeScript(page, 'import os\ndef map(n): return os.environ["TZ"]');
  await page.getByLabel('End of the numbers').fill('0');
  await submit(page);
  await expectAlert(page, 'There are no numbers from 0 to 0.');
  await page.getByLabel('End of the numbers').fill('1');
  await page.locator('details', { hasText: '--start-at' }).locator('summary').click();
  await page.getByLabel('--start-at').fill('2020-01-10T14:30');
  await submit(page);
  await click(page, 'Change the time');
  const year = new Date().getFullYear() + 2;
  await page.getByLabel('--start-at').fill(`${year}-01-10T14:30`);
  await click(page, 'Try 10 items');
  await page.getByRole('region', { name: 'Sample' }).getByText('"Asia/Kolkata"').waitFor();

  await submit(page);
  const start = `It starts on 10 Jan ${year}, 14:30:00 GMT+5:30.`;
  await page.getByText(start).waitFor();
  await page.getByText('of 1 item', { exact: false }).filter({ hasNotText: 'items' }).waitFor();
  const job = page.url().split('/').at(-1)!;
  expect((await rest.call(api.getJob, { job })).startAt).toBe(`${year}-01-10T09:00:00.000Z`);
  await open('/jobs');
  await page.getByRole('cell', { name: start }).waitFor();

  // The job ends while another page is open. Without a stream, only what the tab has kept could show it as waiting.
  await rest.call(api.cancelJob, { job });
  await page.route(/\/v1\/live/, (route) => route.abort());
  await open(`/jobs/${job}`);
  expect(await page.locator('h1 + [role=status]').innerText()).toBe('Cancelled');
});

it('shows the rows that a job will get, forgets the settings of a replaced file, and refuses an empty table', async () => {
  const { page } = await visit('/submit');
  const choose = (text: string) =>
    page
      .locator('input[aria-label=Files]')
      .setInputFiles({ name: 'export.csv', mimeType: 'text/csv', buffer: Buffer.from(text) });
  const preview = page.getByRole('region', { name: 'First items' });
  await typeScript(page, 'def map(row): return 1');
  await click(page, 'Files');
  await choose('Export\nname,town\nAnn,Ulm\n');
  await page.getByText('seems to have a title').waitFor();
  await page.getByLabel('--set skip-rows').fill('1');
  await preview.getByRole('cell', { name: 'Ulm' }).waitFor();
  await choose('name,town\n');
  await submit(page);
  await expectAlert(page, 'the input is empty');
  await choose('name,town\nZoë,Köln\n');
  await preview.getByRole('cell', { name: 'Köln' }).waitFor();
  expect(await preview.getByRole('columnheader').allInnerTexts()).toEqual(['name', 'town']);

  await submit(page);
  await page.getByRole('link', { name: 'Results', exact: true }).click();
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'CSV' }).click();
  expect(await readFile(await (await download).path(), 'utf8')).toBe('\ufeffname,town,result\nZoë,Köln,1\n');
});

it('creates a job in each tab after a refusal, and asks before a sign-out deletes a script', async () => {
  const { page, open, rest, token, revoke } = await visit('/submit');
  await typeScript(page, 'def map(:');
  await page.getByLabel('End of the numbers').fill('1');
  await submit(page);
  await expectAlert(page, /line 1/i);
  await typeScript(page, 'def map(n): return "first"');
  await page.getByText('Draft saved').waitFor();
  const second = await page.context().newPage();
  await open('/jobs', second);
  await click(second, 'Sign out');
  await click(second, 'Stay signed in');
  await open('/submit', second);
  await typeScript(second, 'def map(n): return "second"');
  for (const tab of [page, second]) {
    await submit(tab);
    await tab.getByRole('link', { name: 'Clone and edit' }).waitFor();
  }
  expect((await rest.call(api.listJobRows, {})).rows).toHaveLength(2);
  await second.close();

  await click(page, 'Sign out');
  await page.getByLabel('Your token').fill('  ');
  await page.keyboard.press('Enter');
  await expectAlert(page, 'The field has no token.');
  await signIn(page, `echo ${token} | das login ${running.node(1).url}`);
  await revoke();
  await expectAlert(page, /was revoked\. Ask an admin for a new token\./);
});

it('shows the error of a large item, and says how the downloads count', async () => {
  const { page, open, rest } = await visit('/jobs');
  const code = script('import das\ndef map(text): raise das.Fail("too long")');
  const { id } = await rest.submit({ code, input: { items: ['x'.repeat(150_000)] } });
  await running.waitForEnd(id);
  await open(`/jobs/${id}/failures`);
  await click(page, 'Show the items');
  await page.getByRole('cell', { name: /too long/ }).waitFor();
  await page.getByText('item counts from 0').waitFor();
});
