// Takes the picture of a trace, as a real Jaeger shows it.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startJaeger } from '../../e2e/src/support/jaeger.mjs';
import { findProgram } from '../../libs/foundation/platform/dist/basics.js';
import { freePort } from '../../libs/launcher/embedded-servers/dist/index.js';
import { launchBrowser } from './browser.mjs';

const width = 1_280;

/** Calls `use` with the variables that send traces to a new Jaeger. */
export async function withJaeger(use) {
  const jaeger = await startJaeger(findProgram('jaeger-all-in-one') ?? 'jaeger-all-in-one', freePort);
  return use({ ...jaeger.env, OTEL_TRACES_EXPORTER: 'zipkin' }).finally(jaeger.stop);
}

/** Writes the trace at `url` to the file `name` in docs/images. Only the first attempt whose name has the text `opened` shows its phases. */
export async function takeTracePicture(url, name, opened) {
  const browser = await launchBrowser();
  try {
    const page = await browser.newPage({ viewport: { width, height: 800 } });
    page.setDefaultTimeout(120_000);
    await page.goto(`${url}?uiEmbed=v0&uiTimelineHideMinimap=1`);
    await page.locator('.TimelineCollapser--btn').first().click();
    await page.locator('.span-row', { hasText: opened }).locator('.SpanTreeOffset--iconWrapper').first().click();
    await widenNames(page);
    await sleep(1_000);
    const last = await page.locator('.span-row').last().boundingBox();
    const clip = { x: 0, y: 0, width, height: last.y + last.height };
    await page.screenshot({ path: join(import.meta.dirname, '../../docs/images', name), clip });
  } finally {
    await browser.close();
  }
}

async function widenNames(page) {
  const grip = await page.locator('.VerticalResizer--dragger').boundingBox();
  await page.mouse.move(grip.x + grip.width / 2, grip.y + 10);
  await page.mouse.down();
  await page.mouse.move(400, grip.y + 10, { steps: 4 });
  await page.mouse.up();
  await page.mouse.move(0, 0);
}
