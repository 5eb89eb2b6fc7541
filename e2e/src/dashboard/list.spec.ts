// @tier release
import { api } from '@das/contracts';
import type { Page } from 'playwright-core';
import { Gate } from '../support/gate.js';
import { script, until } from '../support/harness.js';
import type { Rest } from '../support/rest.js';
import { visitorsForTests } from '../support/visitors.js';

const { running, visit } = visitorsForTests();

/** Submits a job without items, which ends at once. */
const submitEmpty = (rest: Rest, name: string) =>
  rest.submit({ name, code: script('def map(n): pass'), input: { range: [0, 0] } });

async function submitMany(rest: Rest, count: number, name: string): Promise<void> {
  for (let i = 0; i < count; i += 1) await submitEmpty(rest, `${name}-${i}`);
}

const findLink = (page: Page, name: string) => page.getByRole('link', { name, exact: true });

it('shows the true state of each job while hundreds of jobs end, also with a filter', async () => {
  using gate = new Gate();
  // The window is high enough for all rows.
  const { page, open, rest } = await visit('/jobs', { viewport: { width: 1_280, height: 9_000 } });
  const code = script(`import os, time\ndef map(n):\n    ${gate.wait}\n    raise ValueError("late")\n`);
  const old = await rest.submit({ name: 'old', code, input: { range: [0, 1] }, retries: 0, ...gate.options });
  for (let i = 0; i < 20; i += 1) await rest.submit({ ...gate.createJob(), input: { range: [0, 1] } });
  await page.reload();
  await findLink(page, 'old').waitFor();
  const failed = await page.context().newPage();
  const found = await page.context().newPage();
  await open('/jobs?state=failed', failed);
  await open('/jobs?search=needle', found);
  for (const tab of [failed, found]) await tab.getByText('No job matches these filters.').waitFor();
  await submitMany(rest, 90, 'early');
  gate.open();
  await running.waitForEnd(old.id);
  await submitMany(rest, 90, 'late');
  const needle = await submitEmpty(rest, 'needle');
  await until(
    'all rows have their final state',
    async () => (await page.locator('[role=row][data-state=succeeded]').count()) === 201,
  );
  expect(await page.locator('[role=row][data-state]').count()).toBe(202);
  await findLink(failed, 'old').waitFor();
  await findLink(found, 'needle').waitFor();
  await rest.call(api.deleteJob, { job: needle.id });
  for (const tab of [page, found]) await findLink(tab, 'needle').waitFor({ state: 'detached' });
});

it.each([1_280, 360])(
  'holds its place while jobs arrive, and returns to it after Back, at %i pixels',
  async (width) => {
    const { page, rest } = await visit('/', { viewport: { width, height: 600 } });
    await submitMany(rest, 40, 'job');
    await findLink(page, 'Jobs').click();
    await findLink(page, 'job-39').hover();
    await page.mouse.wheel(0, 900);
    await findLink(page, 'job-39').waitFor({ state: 'detached' });
    await submitMany(rest, 3, 'new');
    await page.getByRole('button', { name: '3 newer' }).waitFor();
    const link = findLink(page, width === 360 ? 'job-24' : 'job-12');
    const before = await link.boundingBox();
    await link.evaluate((element: { click(): void }) => element.click());
    await page.getByRole('status').getByText('Succeeded').waitFor();
    await page.goBack();
    await until('the row is at its old place', async () => (await link.boundingBox())?.y === before?.y);
    await page.getByRole('button', { name: '3 newer' }).click();
    await findLink(page, 'new-2').waitFor();
  },
);

it('takes its search only from the address', async () => {
  const { page, open, rest } = await visit('/jobs?state=failed');
  await submitEmpty(rest, 'why?');
  const search = page.getByLabel('Search all jobs');
  await findLink(page, 'Jobs').click();
  await findLink(page, 'why?').waitFor();
  await search.pressSequentially('two words');
  await page.getByText('No job matches these filters.').waitFor();
  expect(page.url()).toMatch(/#\/jobs\?search=two\+words$/);
  await page.goBack();
  await page.getByRole('button', { name: /^Failed/, pressed: true }).waitFor();
  expect(await search.inputValue()).toBe('');
  await open('/jobs?search=why?');
  await findLink(page, 'why?').waitFor();
  expect(await search.inputValue()).toEqual('why?');
  expect(new URL(page.url()).hash).toEqual('#/jobs?search=why?');
});

it('opens the job whose name the user has typed, also after a fast Enter', async () => {
  const { page, rest } = await visit('/');
  const { id } = await submitEmpty(rest, 'wanted');
  await submitEmpty(rest, 'newest');
  await page.keyboard.press('Control+k');
  await page.getByRole('option', { name: 'newest' }).waitFor();
  await page.keyboard.insertText('wanted');
  await page.keyboard.press('Enter');
  await page.waitForURL(/#\/jobs\//);
  expect(page.url()).toContain(id);
});

it('shows each small job in its own row, with its tenant and its start, and filters by the tenant', async () => {
  const { page, open, rest } = await visit('/jobs');
  const job = { code: script('def map(n): pass'), input: { range: [0, 1] }, shareWorkers: true, itemsPerSlot: 10 };
  const tenant = '<b>&acme';
  const later = await rest.submit({ ...job, name: 'reminder', tenant, delayMs: 86_400_000 });
  const mails = await Promise.all(
    [tenant, tenant, 'zeta'].map((one) => rest.submit({ ...job, name: 'mail', tenant: one })),
  );
  for (const { id } of mails) await running.waitForEnd(id);
  await open(`/jobs/${later.id}`, page);
  await findLink(page, tenant).click();
  await page.getByText(/^It starts on /).waitFor();
  await until(
    'only the jobs of the tenant are listed',
    async () => (await page.locator('[role=row][data-state]').count()) === 3,
  );
  expect(await findLink(page, `mail · ${tenant}`).count()).toBe(2);
  await rest.cancel(later.id);
});
