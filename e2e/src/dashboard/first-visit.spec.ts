// @tier ci
import { api } from '@das/contracts';
import type { Page } from 'playwright-core';
import { browserForTests, openPage, signIn, typeScript } from '../support/browser.js';
import { clusterForTests, shared } from '../support/harness.js';
import { type Proxy, startProxy } from '../support/page-probe.mjs';

/** Maximum size of all files that the first page loads (bytes). */
const firstPageBytesMax = 350_000;
/** The last item of the example waits for a lock, so the job stays incomplete until the test has seen its progress. */
const gated =
  'import das\ndef map(n):\n    if n < 199: return {"n": n}\n    with das.lock("last-item", wait=600): pass\n';

describe('the web page below a path of a proxy', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests(shared.twoNodes);
  let page: Page;
  let proxy: Proxy;
  const sizes: Promise<number>[] = [];
  const hosts = new Set<string>();
  beforeAll(async () => {
    proxy = await startProxy(running.node(1).url, '/any/prefix');
    page = await openPage(getBrowser(), { bypassCSP: true });
    page.on('request', (request) => hosts.add(new URL(request.url()).host));
    page.on('requestfinished', (request) =>
      sizes.push(
        request.sizes().then(
          ({ responseBodySize }) => responseBodySize,
          () => 0,
        ),
      ),
    );
    await page.goto(`${proxy.url}/`);
    await signIn(page, running.cluster.token);
    await page.getByText('What changed').waitFor();
  });
  afterAll(() => proxy?.close());

  it('loads only small files, and only from its own address', async () => {
    const bytes = (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
    expect(bytes).toBeGreaterThan(100_000);
    expect(bytes).toBeLessThan(firstPageBytesMax);
    expect([...hosts]).toEqual([new URL(proxy.url).host]);
  });

  it('offers to reload if the editor cannot be loaded', async () => {
    await page.route(/editor-[^/]*\.js$/, (route) => route.abort());
    await page.getByRole('link', { name: 'Submit a job' }).click();
    await page.getByRole('alert').getByText('The editor cannot be shown').waitFor();
    await page.unroute(/editor-[^/]*\.js$/);
    // Some browsers, such as Chromium 150, remember a failed import until the page is reloaded.
    await page.getByRole('button', { name: 'Reload' }).click();
    await page.getByRole('textbox', { name: 'Script', exact: true }).waitFor();
  });

  it('shows an error at its line, tries ten items, and submits the job', async () => {
    await page.goto(`${proxy.url}/#/submit`);
    await page.getByText('It defines map and gather.').waitFor();
    await typeScript(page, 'import time\ndef map(:\n');
    await page.getByRole('status').getByText('Line 2:').waitFor();
    await typeScript(page, gated);
    await page.getByText('It defines map.').waitFor();
    await page.getByRole('button', { name: 'Try 10 items' }).click();
    await page.getByText(/^10 results in/).waitFor();
    await page.reload();
    await page.getByText('das.lock').waitFor();
    const { token } = await running.node(1).call(api.acquireLock, { name: 'last-item', ttl: 600 });
    await page.keyboard.press('Control+Enter');
    await page.getByRole('link', { name: 'Clone and edit' }).waitFor();
    await page.waitForFunction('/^[1-9]\\d? % · /.test(document.title)');
    await running.node(1).call(api.releaseLock, { name: 'last-item', token });
    await page.getByRole('status').getByText('Succeeded').waitFor();
    expect(await page.title()).toBe('Succeeded · pi.py');
  });
});
