// @tier release
import { type JobView, api } from '@das/contracts';
import type { Page } from 'playwright-core';
import { activate, browserForTests, checkState, findViolations, openPage, signIn } from '../support/browser.js';
import { runDas } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, script, until } from '../support/harness.js';

const items = 30;
const gate = new Gate();
const code = `import os, time
def map(n):
    print("item", n, flush=True)
    ${gate.wait}
    if n == 7:
        raise ValueError("no seven")
    time.sleep(0.1)
    return n
`;

describe('the page of a job', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests({ nodes: 3, detectors: 'real' });
  let page: Page;
  let job: JobView;
  const open = (path: string): Promise<unknown> => page.goto(`${running.node(1).url}/#/jobs/${path}`);
  const timeline = (name: RegExp) => page.getByRole('application', { name });
  beforeAll(async () => {
    page = await openPage(getBrowser(), { bypassCSP: true });
    await page.goto(running.node(1).url);
    await signIn(page, running.cluster.token);
    const options = { input: { range: [0, items] }, tolerate: 1, ...gate.options };
    job = await running.node(1).submit({ name: 'count', code: script(code), ...options });
  });

  it('shows a lost node in the timeline while the job runs, and all items afterwards', async () => {
    await open(job.id);
    await timeline(/on 6 slots of 3 nodes/).waitFor();
    // The button `Running 6` appears when the page knows the slots of all six running attempts.
    await page.getByRole('button', { name: 'Running 6' }).waitFor();
    // A later test opens the logs of the first attempt, which can be a lost one.
    const readLogs = async () => (await runDas(running, running.home, 'logs', job.id)).stdout;
    await until('each attempt has a log', async () => (await readLogs()).match(/item \d+$/gm)?.length === 6);
    // The test does not kill the leader, because only the leader knows in which slots the attempts run.
    const { leader } = await running.node(1).leader();
    const lost = leader === 'node-3' ? 'node-2' : 'node-3';
    const overview = await page.context().newPage();
    await overview.goto(running.node(1).url);
    await overview.getByRole('heading', { name: /^3 nodes/ }).waitFor();
    await running.cluster.getNode(lost).kill('SIGKILL');
    await Promise.all([
      overview.getByRole('heading', { name: `${lost} does not respond` }).waitFor(),
      timeline(new RegExp(`${lost} was unavailable`)).waitFor(),
    ]);
    await overview.getByRole('region', { name: 'What changed' }).getByText(`${lost} does not respond`).waitFor();
    await overview.close();
    expect(await page.title()).toMatch(/^\d+ % · count$/);
    gate.open();
    await page.getByRole('status').getByText('Succeeded').waitFor();
    const { spans, counts, marks } = await running.node(1).call(api.getTimeline, { job: job.id });
    const done = spans.items.filter((_, i) => spans.out[i] === 'done' || spans.out[i] === 'again');
    expect(done.reduce((sum, count) => sum + count, 0)).toBeGreaterThanOrEqual(items - 1);
    expect(Object.values(counts).reduce((sum, count) => sum + count, 0)).toBe(spans.out.length);
    expect(counts.failed).toBe(1);
    const parts = await running.node(1).parts(job.id);
    const countParts = (wanted: string): number => parts.filter(({ state }) => state === wanted).length;
    expect({ done: counts.done, failed: counts.failed }).toEqual({
      done: countParts('committed'),
      failed: countParts('failed'),
    });
    expect(marks.filter(({ kind, text }) => kind === 'bad' && text.includes(lost))).not.toEqual([]);
    expect((await running.node(1).results(job.id)).trim().split('\n')).toHaveLength(items);
  });

  it('shows where the time went, like the command line', async () => {
    const { shares, slotMs, slots, wallMs } = await running.node(1).call(api.getReport, { job: job.id });
    expect(Math.abs(shares.reduce((sum, { ms }) => sum + ms, 0) - slotMs)).toBeLessThanOrEqual(1);
    expect(Math.abs(slots * wallMs - slotMs)).toBeLessThanOrEqual(1);
    await page.reload();
    await page.getByRole('row', { name: /^Your code/ }).waitFor();
    const cells = await page
      .getByRole('row', { name: /^Your code/ })
      .getByRole('cell')
      .allInnerTexts();
    const codeMs = shares.find(({ kind }) => kind === 'code')?.ms ?? 0;
    expect(Math.abs(parseFloat(cells.at(-1) ?? '') - (100 * codeMs) / slotMs)).toBeLessThan(0.11);
    const { stdout } = await runDas(running, running.home, 'job', job.id, '--report');
    expect(stdout).toContain(`${slots} slots`);
  });

  it('runs the job again and cancels it with the keyboard alone', async () => {
    gate.close();
    await activate(page, 'Run again');
    await page.getByText(`continues ${job.id}`).waitFor();
    await activate(page, 'Cancel');
    await activate(page, 'Cancel the job');
    await page.getByRole('button', { name: 'Continue' }).waitFor();
  });

  it('selects parts with the arrow keys, and announces them', async () => {
    await open(job.id);
    await timeline(/attempts/).press('ArrowRight');
    await page
      .getByRole('status')
      .getByText(/^Items? \d+.*node-\d, slot \d/)
      .waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'Its logs' }).click();
    await page
      .getByRole('log')
      .getByText(/item \d+$/)
      .first()
      .waitFor();
    expect(page.url()).toMatch(/logs\?node=node-\d&part=\d+$/);
  });

  it('shows failed items apart from the others, lists them by group, and finds their job by their error', async () => {
    const text =
      'def map(n):\n    if n % 150 == 0: raise ValueError("bad")\n    return {}["rare"] if n % 150 == 1 else n\n';
    const { id } = await running
      .node(1)
      .submit({ name: 'mixed', code: script(text), input: { range: [0, 600] }, retries: 0, tolerate: 8 });
    await open(`${id}/failures`);
    await page.getByRole('status').getByText('Succeeded').waitFor();
    await page.getByRole('region', { name: 'Progress' }).getByText('98.6%').waitFor();
    const group = page.getByRole('listitem').filter({ hasText: 'KeyError' });
    await group.getByRole('button', { name: 'Show the items' }).click();
    await group.getByRole('cell', { name: '451' }).first().waitFor();
    expect(await group.locator('td:first-child').allInnerTexts()).toEqual(['2', '152', '302', '452']);
    expect(await checkState(page, 'items of a group')).toEqual([]);
    await page.goto(`${running.node(1).url}/#/jobs?search=KeyError`);
    const segments = page.getByRole('row', { name: /mixed/ }).locator('i[style*=width]');
    await segments.first().waitFor();
    expect(await segments.last().getAttribute('style')).toMatch(/^width: 1\.3\d*%/);
  });

  it('has no violation of the accessibility rules in any tab', async () => {
    const shown = [
      [`/jobs/${job.id}`, 'Where the time went'],
      [`/jobs/${job.id}/logs`, 'item 1'],
      [`/jobs/${job.id}/results`, 'no seven'],
      [`/jobs/${job.id}/failures`, 'no seven'],
      [`/jobs/${job.id}/code`, 'The first 20 items'],
      ['/jobs/j-none', 'There is no job j-none'],
    ] as const;
    expect(await findViolations(page, running.node(1).url, shown)).toEqual([]);
  });
});
