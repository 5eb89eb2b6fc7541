// Keeps the page of a running job open for several minutes. Measures its memory and its tasks, and interrupts its connections.
import { setTimeout as sleep } from 'node:timers/promises';
import { findLongestTask, interrupt, readLog, startProxy } from '../../e2e/src/support/page-probe.mjs';
import { api } from '../../libs/contracts/dist/index.js';

/** On three slots, this script runs about 17 parts per second, and prints about 100 lines per second. */
const code = `import time
def map(item):
    for line in range(6):
        print("item", item, "line", line, flush=True)
        time.sleep(0.028)
`;
/** The job runs slightly longer than the measurement. */
const partsPerMinute = 1_050;
const traceMs = 30_000;
const interruptions = 3;

/**
 * Returns the growth of the heap after the first minute, the CPU time of the longest task, and the number of lines that the page did not
 * get. `open` opens a page that is signed in at an address.
 * @param {import('../../libs/api-client/dist/index.js').NodeClient} das
 * @param {string} url
 * @param {(url: string) => Promise<import('playwright-core').Page>} open
 * @param {number} minutes
 */
export async function measureOpenPage(das, url, open, minutes) {
  const proxy = await startProxy(url);
  try {
    const upload = { code: { text: code }, input: { range: [0, partsPerMinute * minutes] }, itemsPerPart: 1 };
    const { id } = await das.call(api.submitJob, {}, { upload });
    const page = await open(proxy.url);
    const observe = (act) => findLongestTask(page.context().browser(), page, act);
    const end = Date.now() + minutes * 60_000;
    await page.goto(`/#/jobs/${id}`);
    await sleep(60_000);
    const before = await measureHeap(page);
    const tasks = [];
    while (Date.now() + 2 * traceMs < end) tasks.push(await observe(() => sleep(traceMs)));
    const interruptAll = async () => {
      for (let i = 0; i < interruptions; i += 1) await interrupt(page, proxy);
    };
    tasks.push(await observe(interruptAll));
    await sleep(end - Date.now());
    const heapMB = await measureHeap(page);
    await page.getByRole('button', { name: 'Run again' }).waitFor({ timeout: minutes * 60_000 });
    return { heapMB, grownMB: heapMB - before, taskMs: Math.max(...tasks), ...(await compareLog(das, page, id)) };
  } finally {
    proxy.close();
  }
}

/**
 * Returns the size of the heap without garbage (MB).
 * @param {import('playwright-core').Page} page
 */
async function measureHeap(page) {
  const session = await page.context().newCDPSession(page);
  await session.send('HeapProfiler.collectGarbage');
  const { usedSize } = await session.send('Runtime.getHeapUsage');
  await session.detach();
  return usedSize / 1e6;
}

/** Compares the lines in the page with the download. The page keeps only the newest lines. */
async function compareLog(das, page, id) {
  // The page reads the last lines up to two seconds after the end of the job.
  await sleep(5_000);
  const shown = await readLog(page);
  const all = (await (await das.open(api.getLogs, { job: id })).text()).trim().split('\n');
  const texts = all.map((line) => line.slice(line.indexOf('] ') + 2));
  const known = new Set(shown);
  const missing = texts.slice(texts.indexOf(shown[0])).filter((text) => !known.has(text));
  return { lines: shown.length, missing: missing.length };
}
