// @tier ci
// With `batchSize`, a job must have the outcomes of a loop over its items. Each call prints its items, so the log shows its effects.
import { api } from '@das/contracts';
import { clusterForTests, parseLines, shared } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);

/* The scripts have the same behavior. `params.bad` throws in its batch, and every n-th item returns an error. */
const python = `import os, time
def map(items, params):
    print('call', items[0], len(items))
    if params.get('bad') in items: raise ValueError('bad row')
    if params.get('crash') in items: os._exit(3)
    if params.get('short') in items: return items[1:]
    time.sleep(600 if params.get('hang') in items else params.get('seconds', 0))
    if params.get('isSilent'): return
    return [ValueError('row %d' % n) if n % params.get('every', 1) == 1 else n * 2 for n in items]
`;
const javascript = `import { setTimeout as sleep } from 'node:timers/promises';
export async function map(items, params) {
  console.log('call', String(items[0]), String(items.length));
  if (items.includes(params.bad)) throw new Error('bad row');
  if (items.includes(params.crash)) process.kill(process.pid, 'SIGKILL');
  if (items.includes(params.short)) return items.slice(1);
  await sleep(items.includes(params.hang) ? 600_000 : 1000 * (params.seconds ?? 0));
  if (!params.isSilent) return items.map((n) => (n % params.every === 1 ? new Error('row ' + n) : n * 2));
}
`;
const scripts = { python, javascript };

const count = (length: number, from = 0): number[] => Array.from({ length }, (_, at) => from + at);
const listBatches = (items: number, size: number): number[][] =>
  count(Math.ceil(items / size)).map((at) => [at * size, Math.min(size, items - at * size)]);
const failed = (item: number, message: string, code = 'ITEM_RAISED') => ({
  $error: expect.objectContaining({ item, code, message: expect.stringContaining(message) }),
});

async function run(job: object) {
  const { id, items, repeated } = await running.runJob({ network: true, tolerate: '100%', ...job });
  const results = parseLines(await running.node(1).results(id));
  const readCalls = async (): Promise<number[][]> => {
    const lines = (await running.node(1).text(api.getLogs, { job: id })).matchAll(/call (\d+) (\d+)/g);
    return [...lines].map((line) => line.slice(1).map(Number)).sort((a, b) => a[0]! - b[0]! || b[1]! - a[1]!);
  };
  return { items, repeated: repeated?.items ?? 0, results, calls: await readCalls() };
}

describe.each([
  ['python', 1],
  ['python', 3],
  ['javascript', 1],
  ['javascript', 3],
] as const)('batches in %s, %d at once', (language, itemsPerSlot) => {
  const code = { language, text: scripts[language] };
  const runItems = (items: number, batchSize: number, params: object, more: object = {}) =>
    run({ code, input: { items: count(items) }, batchSize, itemsPerSlot, params, ...more });

  it('are full, and give each item its result or its error', async () => {
    const { items, results, calls } = await runItems(4_100, 600, { every: 2 });
    expect(results).toEqual(count(4_100).map((n) => (n % 2 === 1 ? failed(n, `row ${n}`) : n * 2)));
    expect(items).toMatchObject({ total: 4_100, committed: 2_050, failed: 2_050 });
    expect(calls).toEqual(listBatches(4_100, 600));
  });

  it('stay full if time slices end, and may return nothing', async () => {
    const { results, calls } = await runItems(
      150,
      7,
      { seconds: 0.15, isSilent: true },
      { input: { range: [0, 150] } },
    );
    expect(results).toEqual(Array(150).fill(null));
    expect(calls).toEqual(listBatches(150, 7));
  });

  it('fail after a thrown error or a wrong length, and do not run again', async () => {
    const { results, calls } = await runItems(5_000, 2_048, { bad: 5, short: 4_999 });
    const toOutcome = (n: number) =>
      n < 2_048 ? failed(n, 'bad row') : n < 4_096 ? n * 2 : failed(n, 'got a batch of 904, but returned');
    expect(results).toEqual(count(5_000).map(toOutcome));
    expect(calls).toEqual(listBatches(5_000, 2_048));
  });

  it('let one bad row fail alone with `retries`', async () => {
    const { results, calls, repeated } = await runItems(10_000, 50, { bad: 7_010 }, { retries: 1 });
    expect(results).toEqual(count(10_000).map((n) => (n === 7_010 ? failed(n, 'bad row') : n * 2)));
    expect(calls.filter(([, size]) => size !== 1)).toEqual(listBatches(10_000, 50));
    expect(calls.filter(([, size]) => size === 1)).toEqual(count(50, 7_000).map((n) => [n, 1]));
    expect(repeated).toBe(50);
  });

  it('fail as a whole after a timeout, and do not run again', async () => {
    const { results, calls } = await runItems(900, 300, { hang: 0 }, { itemsPerPart: 900, timeoutMs: 8_000 });
    expect(results).toEqual(count(900).map((n) => (n < 300 ? failed(n, 'no progress', 'ITEM_TIMEOUT') : n * 2)));
    expect(calls).toEqual(listBatches(900, 300));
  });
});

describe.each(Object.entries(scripts).map(([language, text]) => ({ language, text })))(
  'batches in $language',
  (code) => {
    const job = { code, input: { range: [0, 900] }, batchSize: 300, itemsPerPart: 900 };

    it('fail as a whole after a crash, even without effects', async () => {
      const { results } = await run({ ...job, params: { crash: 310 }, network: false });
      expect(results).toEqual(count(900).map((n) => (n >= 300 && n < 600 ? failed(n, '', 'ITEM_CRASHED') : n * 2)));
    });
  },
);

it.each([
  [
    'python',
    'def split(): return range(2500)\ndef map(items): return [{len(items): 1} for _ in items]\ndef reduce(key, ones): return sum(ones)',
  ],
  [
    'javascript',
    'export const split = () => Array(2500).keys(), map = (items) => items.map(() => [[items.length, 1]]), reduce = (_, ones) => [...ones].length;',
  ],
])('batches in %s work between `split` and `reduce`', async (language, text) => {
  const { results } = await run({ code: { language, text }, batchSize: 300 });
  expect(results).toEqual([
    { key: 100, value: 100 },
    { key: 300, value: 2_400 },
  ]);
});

it('a job does not end early because its first batch has thrown', async () => {
  const job = { code: { language: 'python', text: python }, input: { range: [0, 300] }, params: { bad: 0 } };
  const { items } = await run({ ...job, batchSize: 100, itemsPerPart: 100, concurrency: 1, tolerate: 100 });
  expect(items).toMatchObject({ committed: 200, failed: 100 });
});
