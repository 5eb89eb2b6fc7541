// `node bench/record-trace.mjs` writes docs/images/trace.png: the trace of a job with a failed item and a killed node, as Jaeger shows it. It needs
// Chromium and jaeger-all-in-one.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startJaeger, sweep } from '../e2e/src/support/jaeger.mjs';
import { api } from '../libs/foundation/contracts/dist/index.js';
import { freePort } from '../libs/launcher/embedded-servers/dist/index.js';
import { findProgram } from '../libs/foundation/platform/dist/basics.js';
import { launchBrowser } from './lib/browser.mjs';
import { withCluster } from './lib/cluster.mjs';

/** Runs the job, kills a node that works for it, and returns the address of its trace. */
async function runJob(das, cluster) {
  const { id: job } = await das.call(api.submitJob, {}, { upload: sweep });
  const { leader } = await das.call(api.getLeader, {});
  await sleep(2_700);
  await cluster.getNode(leader === 'node-3' ? 'node-2' : 'node-3').kill('SIGKILL');
  while ((await das.call(api.getJob, { job })).finishedAt === undefined) await sleep(200);
  await sleep(3_000);
  return (await das.call(api.getJob, { job })).traceUrl;
}

async function takePicture(url) {
  const browser = await launchBrowser();
  try {
    const page = await browser.newPage({ viewport: { width: 1_280, height: 800 } });
    page.setDefaultTimeout(120_000);
    await page.goto(`${url}?uiEmbed=v0&uiTimelineHideMinimap=1`);
    // Hides the phases of all attempts, and then shows them for the first one that has failed.
    await page.locator('.TimelineCollapser--btn').first().click();
    await page
      .locator('.span-row', { hasText: 'map items 4-6' })
      .locator('.SpanTreeOffset--iconWrapper')
      .first()
      .click();
    const grip = await page.locator('.VerticalResizer--dragger').boundingBox();
    await page.mouse.move(grip.x + grip.width / 2, grip.y + 10);
    await page.mouse.down();
    await page.mouse.move(400, grip.y + 10, { steps: 4 });
    await page.mouse.up();
    await page.mouse.move(0, 0);
    await sleep(1_000);
    const last = await page.locator('.span-row').last().boundingBox();
    const clip = { x: 0, y: 0, width: 1_280, height: last.y + last.height };
    await page.screenshot({ path: join(import.meta.dirname, '../docs/images/trace.png'), clip });
  } finally {
    await browser.close();
  }
}

const jaeger = await startJaeger(findProgram('jaeger-all-in-one') ?? 'jaeger-all-in-one', freePort);
try {
  const env = { ...jaeger.env, OTEL_TRACES_EXPORTER: 'zipkin' };
  await takePicture(await withCluster({ nodes: 3, slots: 1, env }, runJob));
} finally {
  await jaeger.stop();
}
