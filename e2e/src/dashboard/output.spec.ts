// @tier release
import { buffer } from 'node:stream/consumers';
import { browserForTests, checkState, openPage, signIn } from '../support/browser.js';
import { clusterForTests, until } from '../support/harness.js';

const text = String.raw`case {} in text) echo '<b>a</b>'; echo no >&2; exit 3;; bytes) printf '\377';; *) seq 300000;; esac`;
const large = `${Array.from({ length: 300_000 }, (_, at) => at + 1).join('\n')}\n`;

describe('the output of a command that has failed', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests({ nodes: 1 });
  let id: string;
  beforeAll(async () => {
    const input = { items: ['text', 'bytes', 'large'] };
    ({ id } = await running.node(1).submit({ name: 'mixed', code: { language: 'command', text }, input, retries: 0 }));
    await until('the job has failed', async () => (await running.node(1).view(id)).state === 'failed');
  });

  it.each([
    ['?stream=stdout', `<b>a</b>\nÿ${large}`],
    ['?stream=stderr', 'no\n'],
    ['?from=8', `\nno\nÿ${large}`],
  ])('is available over REST: output%s', async (query, expected) => {
    const headers = { authorization: `Bearer ${running.cluster.token}` };
    const response = await fetch(`${running.node(1).url}/v1/jobs/${id}/output${query}`, { headers });
    expect(Buffer.from(await response.arrayBuffer()).equals(Buffer.from(expected, 'latin1'))).toBe(true);
  });

  it('has a cursor in input order, from which a client continues', async () => {
    const headers = { authorization: `Bearer ${running.cluster.token}` };
    const url = `${running.node(1).url}/v1/jobs/${id}/results?follow=1&partial=1`;
    const read = async (after: string) =>
      (await (await fetch(url + after, { headers })).text()).match(/^\{"(item":\d|end)/gm);
    expect(await read('')).toEqual(['{"item":0', '{"item":1', '{"item":2', '{"end']);
    expect(await read('&after=1.1.0')).toEqual(['{"item":1', '{"item":2', '{"end']);
  });

  it('is on the page with its command and its items, as text or as a download', async () => {
    const page = await openPage(getBrowser(), { bypassCSP: true });
    await page.goto(running.node(1).url);
    await signIn(page, running.cluster.token);
    await page.goto(`${running.node(1).url}/#/jobs/${id}/results`);
    const first = page.getByRole('listitem').filter({ hasText: 'exit code 3' });
    expect(await first.getByRole('code').textContent()).toBe('text');
    expect(await page.getByRole('group', { name: 'Command' }).textContent()).toBe(text);
    expect(await first.getByRole('group', { name: 'Standard output' }).textContent()).toBe('<b>a</b>\n');
    expect(await first.getByRole('group', { name: 'Standard error' }).textContent()).toBe('no\n');
    for (const [item, expected] of [
      [2, 'ÿ'],
      [3, large],
    ] as const) {
      const link = page.getByRole('link', { name: `Download mixed-${item}.stdout` });
      const [download] = await Promise.all([page.waitForEvent('download'), link.click()]);
      expect((await buffer(await download.createReadStream())).toString('latin1') === expected).toBe(true);
    }
    expect(await checkState(page, 'results')).toEqual([]);
  });

  it('leaves the chart of a new cluster at the chosen 15 minutes', async () => {
    const page = await openPage(getBrowser());
    await page.goto(running.node(1).url);
    await signIn(page, running.cluster.token);
    await page.getByText('15 min ago', { exact: true }).waitFor();
  });
});
