// @tier ci
import process from 'node:process';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import type { Work, WorkSink } from '../ports/work.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { createPages, mapItems, mapRange, runPart } from '../testing/runtime-parts.js';

const python = useWorkers(() => benchHarness({ how: 'fork' }));
const node = useWorkers(() => benchHarness({ runtime: new NodeRuntime(process.execPath) }));

/* The batch from 1000 on never ends, and the one from 1900 on crashes. Each result is the size of its batch. */
const pythonMap = `import asyncio, os
async def map(items):
    if items[0] == 1000: await asyncio.sleep(600)
    if items[0] == 1900: os._exit(3)
    return [len(items)] * len(items)`;
const nodeMap = `export async function map(items) {
  if (items[0] === 1000) await new Promise((resolve) => setTimeout(resolve, 600_000));
  if (items[0] === 1900) process.reallyExit(3);
  return items.map(() => items.length);
}`;
const overlap = { runningMax: 2, startedMax: 6 };

describe.each([
  ['python', python, 'job.py', pythonMap],
  ['javascript', node, 'job.mjs', nodeMap],
] as const)('a %s worker with batches', (language, workers, filename, text) => {
  const run = async (work: Work, more: object, sink?: Partial<WorkSink>) =>
    runPart(
      (await workers.load({ language, filename, text })).worker,
      { ...work, batchSize: 3, ...more } as Work,
      sink,
    );

  describe.each([undefined, overlap])('and the overlap %j', (overlap) => {
    it('joins the items of several pages, and runs no batch whose input has ended early', async () => {
      const pages = createPages({ text: '0\n1\n' }, { text: '2\n3\n' });
      const { lines, end } = await run(mapRange(0, 9), { items: { pages }, overlap });
      expect({ lines, end }).toMatchObject({ lines: ['3', '3', '3'], end: { kind: 'ended' } });
    });

    it('needs one permit of the rate for each call', async () => {
      let permits = 0;
      const waitForStart = async () => ({ untilMs: 2 ** 50 + (permits += 1) });
      const { received } = await run(mapRange(0, 8), { startsAhead: 5, overlap }, { waitForStart });
      expect({ received, permits }).toEqual({ received: 8, permits: 3 });
    });

    it('fails an item that is not JSON alone', async () =>
      expect(await run(mapItems(['0', '{', '2', '{']), { overlap })).toMatchObject({
        lines: ['2', '2'],
        failures: [1, 3].map((item) => ({ item, message: expect.stringContaining('not JSON') })),
      }));
  });

  it('ends its time slice between two batches', async () =>
    expect((await run(mapRange(0, 30, 0, 0), {})).received).toBe(3));

  it('keeps the batches that have finished behind a running one after a crash', async () => {
    const { lines, failures } = await run(mapRange(1_000, 2_200), { batchSize: 300, overlap });
    expect(lines).toEqual(Array(600).fill('300'));
    expect(failures.map(({ code }) => code)).toEqual(Array(300).fill('ITEM_INTERRUPTED'));
  });
});
