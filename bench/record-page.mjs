// `node bench/record-page.mjs` writes the pictures of the web page to docs/images. It starts a cluster of three nodes with a few
// jobs, and needs Chromium. At the end or after Ctrl-C, it stops the cluster.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { api } from '../libs/foundation/contracts/dist/index.js';
import { launchBrowser } from './lib/browser.mjs';
import { withCluster } from './lib/cluster.mjs';
import { jobs, showPages } from '../e2e/src/support/page-pictures.mjs';

const docs = join(import.meta.dirname, '../docs/images');

await withCluster({ nodes: 3, slots: 4 }, async (das, cluster) => {
  const submit = async (upload) => (await das.call(api.submitJob, {}, { upload })).id;
  const browser = await launchBrowser();
  const record = (names) =>
    showPages(browser, { url: cluster.urls[0], token: cluster.token, job, names }, async (page, file) => {
      await sleep(2_000);
      await page.screenshot({ path: join(docs, file) });
    });
  // The page of the job shows how the job continues while a node is unavailable. Until then, no other job uses the slots.
  const [first, ...others] = jobs;
  const job = await submit(first);
  await sleep(30_000);
  const { leader } = await das.call(api.getLeader, {});
  const lost = cluster.getNode(leader === 'node-3' ? 'node-2' : 'node-3');
  await lost.kill('SIGKILL');
  await sleep(15_000);
  await lost.restart();
  await sleep(15_000);
  try {
    await record(['job']);
    for (const other of others) {
      await submit(other);
      await sleep(4_000);
    }
    await sleep(20_000);
    await record(['cluster', 'jobs', 'submit']);
  } finally {
    await browser.close();
  }
});
