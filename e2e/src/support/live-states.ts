import type { Page } from 'playwright-core';

const slots = { all: 4, busy: 0 };
const node = { state: 'alive', leader: false, slots: 2, running: 0, queued: 0, version: '1' };
const nodes = [
  { ...node, name: 'node-1', leader: true },
  { ...node, name: 'node-2', restUrl: 'http://127.0.0.1:9' },
];
const cluster = { now: 1, leader: 'node-1', term: 1, slots, jobs: { running: 0, waiting: 0 }, nodes, alerts: [] };
const counts = { running: 0, waiting: 0, succeeded: 0, failed: 0, cancelled: 0 };

/**
 * Replaces the events that a web page receives from its node. So the page can show a state that is rare in a real cluster. `change`: new
 * values for fields of the event `cluster`. If `isBroken` is true, the page receives the events once, and then cannot connect again.
 * Returns a function that restores the real events.
 */
export async function replaceStream(
  page: Page,
  change: object,
  isBroken = false,
  here = {},
): Promise<() => Promise<void>> {
  const event = (name: string, data: object): string => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
  // `retry` tells the browser to connect again 300 ms after the end of the response.
  const body = `retry: 300\n${event('cluster', { ...cluster, ...change })}${event('jobs', { now: 1, counts, rows: [] })}${event('here', here)}`;
  let opened = 0;
  const pattern = /\/v1\/live\?/;
  await page.route(pattern, (route) =>
    isBroken && opened++ > 0 ? route.abort() : route.fulfill({ contentType: 'text/event-stream', body }),
  );
  return () => page.unroute(pattern);
}
