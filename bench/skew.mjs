// Runs jobs in which 1 % of the items take 100 times as long, on three nodes of which one runs at a third of the speed. Compares each job
// with the longest-processing-time schedule (LPT), which knows all durations in advance. The items sleep, so a few cores are enough.
// `node bench/skew.mjs [--slots 8] [--items 28000] [--item-ms 10] [--long-items 1200] [--long-item-ms 100]` takes less than two minutes,
// and writes the figures to bench/results/skew.json. The exit code is 1 if the first job is more than 10 % slower than LPT.
//
// The other two jobs have items that are long enough for second attempts, and run with and without them. They have no limit: they are
// shorter than one slow item on the slow node, so only a scheduler that knows the slow items in advance could reach LPT.
import { api } from '../libs/contracts/dist/index.js';
import { createRng } from '../libs/kernel/dist/index.js';
import { withCluster } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const options = readOptions({ slots: 8, items: 28_000, 'item-ms': 10, 'long-items': 1_200, 'long-item-ms': 100 });
const ratioMax = 1.1;
/** The factor by which each node prolongs an item. */
const slowness = { 'node-1': 1, 'node-2': 1, 'node-3': 3 };

/** Returns a script whose result is the item and its measured duration at full speed (ms). One random item in each hundred is slow. */
function createScript(items, itemMs) {
  const rng = createRng(1);
  const slow = Array.from({ length: Math.ceil(items / 100) }, (_, n) => n * 100 + Math.floor(rng() * 100));
  return `import das, time
slow = set(${JSON.stringify(slow)})
def map(item):
    factor = ${JSON.stringify(slowness)}[das.node]
    start = time.monotonic()
    time.sleep(${itemMs / 1_000} * factor * (100 if item in slow else 1))
    return [item, (time.monotonic() - start) * 1000 / factor]
`;
}

/** Returns the length of the schedule that gives the longest remaining item to the slot that completes it first (ms). */
function computeLptMs(durations) {
  const slots = Object.values(slowness).flatMap((factor) =>
    Array.from({ length: options.slots }, () => ({ factor, endMs: 0 })),
  );
  for (const ms of durations.toSorted((one, other) => other - one)) {
    const findEnd = ({ factor, endMs }) => endMs + ms * factor;
    const best = slots.reduce((one, other) => (findEnd(other) < findEnd(one) ? other : one));
    best.endMs = findEnd(best);
  }
  return Math.max(...slots.map(({ endMs }) => endMs));
}

async function measure(das, items, itemMs, secondAttempts) {
  const submission = { code: { text: createScript(items, itemMs) }, input: { range: [0, items] }, secondAttempts };
  const { job, result, wallMs } = await das.measureJob(submission);
  const rows = result
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  if (rows.length !== items || rows.some(([item], at) => item !== at)) throw new Error('results are missing');
  const lptMs = computeLptMs(rows.map(([, ms]) => ms));
  const { counts } = await das.call(api.getTimeline, { job: job.id });
  const times = { wallMs: Math.round(wallMs), lptMs: Math.round(lptMs), ratio: Number((wallMs / lptMs).toFixed(3)) };
  return { items, itemMs, secondAttempts, ...times, discardedAttempts: counts.spare };
}

const jobs = await withCluster({ nodes: 3, slots: options.slots }, async (das) => {
  // The first job of a cluster is slower, because V8 has not compiled the code of the services yet.
  await das.measureItems({ ms: 0, items: 1_000 });
  const [longItems, longMs] = [options['long-items'], options['long-item-ms']];
  return [
    await measure(das, options.items, options['item-ms'], true),
    await measure(das, longItems, longMs, true),
    await measure(das, longItems, longMs, false),
  ];
});
console.table(jobs);
await writeReport(getResultPath('skew.json'), { slots: options.slots, slowness, jobs });
if (jobs[0].ratio > ratioMax) {
  console.error(`the first job took ${jobs[0].ratio} times as long as LPT; the limit is ${ratioMax}`);
  process.exitCode = 1;
}
