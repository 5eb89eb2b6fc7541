// @tier release
import { api } from '@das/contracts';
import type { Page } from 'playwright-core';
import { activate, browserForTests, checkState, findViolations, openPage, signIn } from '../support/browser.js';
import { clusterForTests, script } from '../support/harness.js';
import { replaceStream } from '../support/live-states.js';

const slow = 'import time\ndef map(n):\n    time.sleep(0.05)\n    print("item", n)\n    return {"n": n}\n';

const summary = /\/v1\/jobs\/summary/;

describe('the web page', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests({ nodes: 3, slots: 1, detectors: 'real' });
  let page: Page;
  let job: string;
  beforeAll(async () => {
    // Without `bypassCSP`, the content security policy of the web page would block axe, the script that checks accessibility.
    page = await openPage(getBrowser(), { bypassCSP: true });
    await page.goto(running.node(1).url);
    await signIn(page, running.cluster.token);
    // The first job keeps all slots busy, however slow the tests are. The second one waits for a retry.
    job = (
      await running.node(1).submit({ name: 'score-answers', code: script(slow), input: { range: [0, 4_000_000] } })
    ).id;
    await running
      .node(1)
      .submit({ code: script('def map(n): 1 / n'), input: { range: [0, 1] }, retryDelayMs: 600_000 });
  });

  it('signs in with the address that das open prints, even in a tab that already shows the page', async () => {
    const { url } = running.node(1);
    const tab = await openPage(getBrowser());
    await tab.goto(url);
    await tab.getByRole('heading', { name: 'Sign in' }).waitFor();
    await tab.goto(`${url}/#ticket=old&to=/jobs`);
    await tab.getByText('The link to this page has expired or was already used. Run das open again').waitFor();
    const { ticket } = await running.node(1).call(api.createTicket, {});
    await tab.goto(`${url}/#${new URLSearchParams({ ticket, to: '/jobs' }).toString()}`);
    await tab.getByRole('heading', { name: '2 jobs' }).waitFor();
    expect(tab.url()).toBe(`${url}/#/jobs`);
    await tab.close();
  });

  it('shows the time left of a running job, and hides a report from before its first slot', async () => {
    const tab = await page.context().newPage();
    const report = /\/report$/;
    const empty = { slots: 0, wallMs: 0, slotMs: 0, speedUp: 0, shares: [], nodes: [], notes: [] };
    await tab.route(report, (route) => route.fulfill({ json: empty }));
    await tab.goto(`${running.node(1).url}/#/jobs/${job}`);
    await tab.getByText(/^about .+ left$/).waitFor();
    await tab.waitForResponse(report);
    await tab.getByText('has not used a slot').waitFor({ state: 'hidden' });
    await tab.unroute(report);
    await tab.getByText('What the slots did').waitFor();
    await tab.close();
  });

  it('uses a ticket once, downloads with its session, and signs out in all tabs', async () => {
    const { ticket } = await running.node(1).call(api.createTicket, {});
    const first = await openPage(getBrowser());
    const second = await first.context().newPage();
    await first.goto(`${running.node(1).url}/#ticket=${ticket}&to=/jobs/${job}/logs`);
    const [download] = await Promise.all([first.waitForEvent('download'), activate(first, 'Download')]);
    expect(await download.failure()).toBeNull();
    // The browser sends the cookie of node-1 to the port of node-2 as well.
    await second.goto(`${running.node(2).url}/#ticket=${ticket}`);
    await second.getByText('was already used').waitFor();
    await second.goto(running.node(1).url);
    await second.getByText('Live from node-1').waitFor();
    await activate(second, 'Sign out');
    for (const tab of [second, first]) await tab.getByRole('heading', { name: 'Sign in' }).waitFor();
    await first.context().close();
  });

  it('signs in with the token', async () => {
    const tab = await openPage(getBrowser(), { bypassCSP: true });
    await tab.goto(running.node(1).url);
    await tab.getByLabel('Your token').waitFor();
    expect(await checkState(tab, 'sign in')).toEqual([]);
    await tab.getByLabel('Your token').fill('wrong');
    await tab.keyboard.press('Enter');
    await tab.getByText('is not a token of this cluster').waitFor();
    await tab.getByLabel('Your token').fill(running.cluster.token);
    await tab.keyboard.press('Enter');
    await tab.getByRole('heading', { name: '3 nodes, all 3 slots busy' }).waitFor();
    await tab.close();
  });

  it('has no violation of the accessibility rules, in both themes and at two widths', async () => {
    const pages = [
      ['/', 'What changed'],
      ['/jobs', 'Waiting'],
      [`/jobs/${job}`, 'items/s'],
      [`/jobs/${job}/parts`, 'map:'],
    ] as const;
    // All jobs of this cluster are from the same hour. The page Jobs shows a chart only if there are jobs from several hours.
    const hours = [1, 2].map((hour) => ({ at: hour * 3_600_000, succeeded: 3, failed: hour, cancelled: 0 }));
    const counts = { running: 1, waiting: 0, succeeded: 6, failed: 3, cancelled: 0 };
    await page.route(summary, (route) => route.fulfill({ json: { counts, hours } }));
    expect(await findViolations(page, running.node(1).url, pages)).toEqual([]);
    await page.unroute(summary);
  });

  it('has no violation of the accessibility rules without jobs, without the database, and with an open dialog', async () => {
    const { url } = running.node(1);
    const alert = { id: '1', code: 'FROM_A_NEWER_NODE', text: 'something happened', since: 1 };
    const restore = await replaceStream(page, { isStoreAway: true, alerts: [alert] });
    await page.goto(url);
    await page.reload();
    await page.getByText('The database does not respond.').waitFor();
    // The page does not know this alert, as if the node had a newer version than the page. So the page shows the code of the alert.
    await page.getByText(alert.code).waitFor();
    await page.getByText('There are no jobs yet.').waitFor();
    const found = await checkState(page, 'database away, no jobs');
    await page.keyboard.press('Control+k');
    await page.keyboard.type('score');
    await page.getByRole('option', { name: 'score-answers' }).waitFor();
    found.push(...(await checkState(page, 'search')));
    await page.keyboard.press('Escape');
    await restore();
    expect(found).toEqual([]);
  });

  it('names a missing service', async () => {
    const restore = await replaceStream(page, {}, false, { services: { node: 'node-1', missing: ['election'] } });
    await page.goto(running.node(1).url);
    await page.reload();
    await page.getByRole('status').getByText('the service election of node-1 is missing').waitFor();
    expect(await checkState(page, 'missing service')).toEqual([]);
    await restore();
  });

  it('keeps its bar and its other pages if one page cannot be shown', async () => {
    await page.route(summary, (route) => route.fulfill({ json: {} }));
    await page.goto(`${running.node(1).url}/#/jobs`);
    await page.getByRole('heading', { name: 'This page cannot be shown' }).waitFor();
    expect(await checkState(page, 'error')).toEqual([]);
    await page.unroute(summary);
    await page.getByRole('link', { name: 'Cluster', exact: true }).click();
    await page.getByRole('heading', { name: 'What changed' }).waitFor();
  });

  it('has no violation of the accessibility rules while it reconnects', async () => {
    const restore = await replaceStream(page, {}, true);
    await page.reload();
    await page.getByText('to continue on another node').waitFor();
    expect(await checkState(page, 'reconnecting')).toEqual([]);
    await restore();
  });

  it('links to no other address if its node is killed, and cancels the job on another node with the keyboard', async () => {
    const body = { name: 'score', code: script(slow), input: { range: [0, 100_000] } };
    const { id } = await running.node(1).submit(body);
    await page.goto(`${running.node(1).url}/#/jobs/${id}`);
    await page.getByText('items/s').first().waitFor();
    await running.cluster.nodes[0]!.kill('SIGKILL');
    await page.getByText('node-1 does not respond.').waitFor();
    expect(await page.getByRole('region', { name: 'Connection' }).getByRole('link').count()).toBe(0);
    const { ticket } = await running.node(2).call(api.createTicket, {});
    await page.goto(`${running.node(2).url}/#ticket=${ticket}&to=/jobs/${id}`);
    await page.getByRole('heading', { name: 'score' }).waitFor();
    expect(page.url()).toMatch(new RegExp(`/#/jobs/${id}$`));
    await activate(page, 'Cancel');
    await activate(page, 'Cancel the job');
    await page.getByRole('status').getByText('Cancelled').waitFor();
    await page.getByRole('link', { name: 'Cluster', exact: true }).press('Enter');
    await page.getByRole('heading', { name: /^node-1 does not respond/ }).waitFor();
  });
});
