// @tier release
import { Gate } from '../support/gate.js';
import { script, until } from '../support/harness.js';
import { visitorsForTests } from '../support/visitors.js';

const { running, visit } = visitorsForTests();

it('shows all results of a cancelled job, counted from 1, with who has cancelled it and a link to its retry', async () => {
  using first = new Gate();
  using second = new Gate();
  const { page, open, rest } = await visit('/');
  const code = script(
    `import os, time\ndef map(n):\n    if n == 1:\n        ${first.wait}\n    if n == 2:\n        ${second.wait}\n    return 9007199254740993\n`,
  );
  const options = { read: [first.folder, second.folder], itemsPerPart: 1 };
  const { id } = await rest.submit({ code, input: { range: [0, 3] }, ...first.options, ...options });
  await open(`/jobs/${id}/results`);
  await page.getByRole('cell', { name: '9007199254740993' }).waitFor();
  first.open();
  await until('two items are done', async () => (await rest.view(id)).items.committed === 2);
  await running.node(1).cancel(id);
  await page.getByText('Cancelled by admin.').waitFor();
  await page.getByRole('cell', { name: '2', exact: true }).waitFor();
  expect(await page.locator('td:first-child').allInnerTexts()).toEqual(['1', '2']);
  second.open();
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('2 kept from an earlier job').waitFor();
  const retry = /j-\w+$/.exec(page.url())?.[0] ?? '';
  await page.getByRole('link', { name: id }).click();
  await page.getByText('continued by').getByRole('link', { name: retry }).waitFor();
});

it('finds an early line of a long log, and shows all tabs on a phone', async () => {
  const { page, open, rest } = await visit('/', { viewport: { width: 360, height: 700 } });
  const code = script('def map(n):\n    print("Needle")\n    for i in range(21_000): print(i)\n    print("the end")\n');
  const { id } = await rest.submit({
    code,
    input: { range: [0, 1] },
    limits: { logLinesPerSecond: 100_000, logBytes: 2_000_000 },
  });
  await running.waitForEnd(id);
  await open(`/jobs/${id}/logs`);
  await page.getByRole('log').getByText('the end').waitFor();
  await page.getByLabel('Filter the logs: text').fill('needle');
  await page.getByRole('log').getByText('Needle').waitFor();
  const last = await page.getByRole('link', { name: 'Code and input' }).boundingBox();
  expect(last!.x + last!.width).toBeLessThanOrEqual(360);
});

it('promises the button Continue only for a job that gets it', async () => {
  using gate = new Gate();
  const { page, open, rest } = await visit('/');
  const job = await rest.submit({ ...gate.createJob(), input: { range: [0, 1] } });
  await open(`/jobs/${job.id}`);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('dialog').getByText('Continue can run').waitFor();
  await page.route(new RegExp(`/v1/jobs/${job.id}$`), (route) => route.fulfill({ json: { ...job, workspace: 'w' } }));
  await page.reload();
  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('dialog').getByText('can use das retry').waitFor();
});
