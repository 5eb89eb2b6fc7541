// Measures how long a person waits for the first page and for the list of jobs in Chromium, and how fast a page reacts.
import { findLongestTask } from '../../e2e/src/support/page-probe.mjs';

/** @typedef {import('playwright-core').Page} Page */

const ready = 'What changed';

/**
 * Loads the first page with an empty cache.
 * @param {Page} page
 */
export async function measureFirstPage(page) {
  let bytes = 0;
  page.on('requestfinished', async (request) => (bytes += (await request.sizes()).responseBodySize));
  await page.goto('/');
  await page.getByText(ready).waitFor();
  const paintMs = await page.evaluate('performance.getEntriesByName("first-contentful-paint")[0].startTime');
  return { kB: bytes / 1_000, paintMs: Number(paintMs) };
}

/** Opens the list of jobs. Returns the time until its first rows are painted (ms). */
const openList = `new Promise((resolve) => {
  const from = performance.now();
  const observer = new MutationObserver(() => {
    if (document.querySelector('#job-rows a') === null) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - from)));
  });
  observer.observe(document.body, { childList: true, subtree: true });
  location.hash = '#/jobs';
})`;

/**
 * Opens the list of jobs, scrolls through `pages` pages of 100 jobs, and searches for a job by its name.
 * @param {Page} page
 * @param {number} pages
 * @param {string} name
 */
export async function measureList(page, pages, name) {
  let [loaded, drawn] = [0, 0];
  page.on('response', async (response) => {
    if (response.url().includes('view=row')) loaded += (await response.json()).rows.length;
  });
  await page.goto('/');
  await page.getByText(ready).waitFor();
  const firstMs = Number(await page.evaluate(openList));
  while (loaded < 100 * pages) {
    await page.evaluate('document.getElementById("job-rows").scrollBy(0, 2000)');
    drawn = Math.max(drawn, await page.locator('#job-rows [role=row]').count());
  }
  const rows = loaded;
  const from = performance.now();
  await page.getByLabel('Search all jobs').fill(name);
  await page.getByRole('link', { name, exact: true }).waitFor();
  return { firstMs, rows, drawn, searchMs: performance.now() - from };
}

/**
 * Zooms and moves a timeline of 20,000 parts. Returns the CPU time of the longest task.
 * @param {Page} page
 * @param {string} job
 */
export async function measureMoves(page, job) {
  await page.route('**/timeline', (route) => route.fulfill({ json: createTimeline(20_000) }));
  await page.goto(`/#/jobs/${job}`);
  const canvas = page.getByRole('application', { name: /^20,000 attempts/ });
  await canvas.waitFor();
  const taskMs = await findLongestTask(page.context().browser(), page, async () => {
    for (const key of ['+', '+', '+', 'ArrowRight', 'ArrowDown', '-', '0']) await canvas.press(key);
  });
  return { taskMs };
}

/** Creates a timeline with one attempt per 100 ms on each of 32 slots. */
function createTimeline(count) {
  const slots = Array.from({ length: 32 }, (_, i) => [`node-${1 + (i >> 3)}`, i % 8]);
  const list = (value) => Array.from({ length: count }, (_, i) => value(i));
  const spans = {
    lane: list((i) => i % 32),
    start: list((i) => 100 * (i >> 5)),
    ms: list(() => 98),
    item: list((i) => 9 * i),
    items: list(() => 9),
    out: list((i) => (i % 100 === 0 ? 'again' : 'done')),
    kind: list(() => 'map'),
    attempt: list(() => 1),
    phases: list((i) => [0, 0, 1, 60 + (i % 90)]),
  };
  const counts = { done: count, step: 0, again: 0, failed: 0, lost: 0, spare: 0, running: 0 };
  const end = 1_000 + (100 * count) / 32;
  return { now: end, startedAt: 1_000, endedAt: end, slots, away: [], marks: [], spans, itemMs: 10, counts };
}

/**
 * Kills a node. Returns the time until the first page shows it.
 * @param {Page} page
 * @param {import('./cluster.mjs').Cluster['nodes'][number]} node
 */
export async function measureLostNode(page, node) {
  await page.goto('/');
  await page.getByText(ready).waitFor();
  const from = performance.now();
  await node.kill('SIGKILL');
  await page.getByRole('heading', { name: `${node.name} does not respond` }).waitFor();
  return { noticeMs: performance.now() - from };
}
