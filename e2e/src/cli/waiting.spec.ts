// @tier ci
import { once } from 'node:events';
import { type ServerResponse, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { api } from '@das/contracts';
import { clusterForTests, shared } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);

async function run(text: string, items: number, options: object) {
  const job = await running.runJob({ code: { text }, input: { range: [0, items] }, ...options });
  const lines = (await running.node(1).text(api.getResults, { job: job.id })).trim().split('\n');
  return lines.map((line) => JSON.parse(line) as unknown);
}

it('has more requests open than slots, and spaces them by the rate of the job, retries included', async () => {
  const arrivals: number[] = [];
  const held: ServerResponse[] = [];
  // The server replies only after it has ten open requests. The cluster has four slots.
  const server = createServer((_, response) => {
    held.push(response);
    if (arrivals.push(Date.now()) >= 10) for (const one of held.splice(0)) one.end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const text = `import das, urllib.request
def map(n):
    urllib.request.urlopen("http://127.0.0.1:${(server.address() as AddressInfo).port}").close()
    if n % 10 == 0 and das.attempt == 1: raise ValueError()
    return n`;
  const submittedAt = Date.now();
  const results = await run(text, 40, { network: true, itemsPerSlot: 10, rate: '20/s', retries: 1 }).finally(() =>
    server.close(),
  );
  expect({ results, arrivals: arrivals.length }).toEqual({ results: [...Array(40).keys()], arrivals: 44 });
  // Load can only delay a request, so it cannot make this check fail.
  expect(arrivals.filter((at, i) => at < submittedAt + i * 50)).toEqual([]);
});

it('fails only the item that crashes its worker, also without retries', async () => {
  const text = `import os
async def map(n):
    if n == 2: os._exit(1)
    return n`;
  const results = await run(text, 10, { itemsPerSlot: 5, retries: 0, tolerate: 1 });
  expect(results).toMatchObject([0, 1, { $error: { code: 'ITEM_CRASHED' } }, 3, 4, 5, 6, 7, 8, 9]);
});

/** In each script, item 0 writes its file after item 1, so they must run at once. Item 2 fails after it has written. */
const crawlers = {
  threads: (folder: string) => `import das, threading
written = threading.Event()
def map(n):
    if n == 0: written.wait()
    with open(${folder} + '/page-%d' % n, 'w'): written.set()
    assert n != 2`,
  coroutines: (folder: string) => `import asyncio, das
written = []
async def map(n):
    while n == 0 and not written: await asyncio.sleep(0.005)
    with open(${folder} + '/page-%d' % n, 'w'): written.append(n)
    assert n != 2`,
  promises: (folder: string) => `import das from 'das';
import { writeFile } from 'node:fs/promises';
let resolve;
const written = new Promise((given) => (resolve = given));
export async function map(n) {
  if (n === 0) await written;
  await writeFile(${folder} + '/page-' + n, '').then(resolve);
  if (n === 2) throw new Error('no');
}`,
};

it.each([
  ['threads', 'job.py', 'das.output_dir()'],
  ['coroutines', 'job.py', 'das.output_dir()'],
  ['promises', 'job.mjs', 'das.outputDir()'],
] as const)('keeps the files of each item that runs with others as %s', async (kind, filename, ownFolder) => {
  const options = { itemsPerSlot: 4, itemsPerPart: 4, outputFiles: true, retries: 0, tolerate: 1 };
  const crawl = (folder: string) =>
    running.runJob({ code: { filename, text: crawlers[kind](folder) }, input: { range: [0, 4] }, ...options });
  const [own, common] = await Promise.all([crawl(ownFolder), crawl("'.'")]);
  const { files } = await running.node(1).call(api.listFiles, { job: own.id });
  expect(files).toMatchObject([0, 1, 3].map((item) => ({ item, path: `page-${item}` })));
  expect(common.failure).toMatchObject({ code: 'OUTPUT_SHARED', hint: expect.stringContaining(ownFolder) });
});
