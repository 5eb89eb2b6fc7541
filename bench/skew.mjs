// Runs jobs in which 1 % of the items take 100 times as long, on three nodes of which one runs at a third of the speed. Compares each job
// with two schedules without costs. The ideal queue knows no durations, like the scheduler. The longest-processing-time schedule (LPT)
// knows all of them in advance. The items sleep, so a few cores are enough.
// `node bench/skew.mjs [--seeds 5] [--slots 8] [--items 28000] [--item-ms 10] [--long-items 1200] [--long-item-ms 100]` takes more than a
// minute for each seed, and writes the figures to bench/results/skew.json. The exit code is 1 if the first job is more than 6 % slower
// than the ideal queue. One seed says little, because the end of a job depends on the node that gets the last slow item.
//
// The other two jobs have items that are long enough for second attempts, and run with and without them. They have no limit: they are
// shorter than one slow item on the slow node, so only a scheduler that knows the slow items in advance could reach LPT.
import { api } from '../libs/contracts/dist/index.js';
import { createRng } from '../libs/kernel/dist/index.js';
import { withCluster } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const options = readOptions({
  seeds: 5,
  slots: 8,
  items: 28_000,
  'item-ms': 10,
  'long-items': 1_200,
  'long-item-ms': 100,
});
const ratioMax = 1.06;
/** The factor by which each node prolongs an item. */
const slowness = { 'node-1': 1, 'node-2': 1, 'node-3': 3 };

/** Returns a script whose result is the item and its measured duration at full speed (ms). One random item in each hundred is slow. */
function createScript(items, itemMs, seed) {
  const rng = createRng(seed);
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

/** Gives one item after the other to the slot with the lowest `rank`. Returns the time at which the last item ends (ms). */
function computeScheduleMs(durations, rank) {
  const slots = Object.values(slowness).flatMap((factor) =>
    Array.from({ length: options.slots }, () => ({ factor, endMs: 0 })),
  );
  for (const ms of durations) {
    const best = slots.reduce((one, other) => (rank(other, ms) < rank(one, ms) ? other : one));
    best.endMs += ms * best.factor;
  }
  return Math.max(...slots.map(({ endMs }) => endMs));
}

/** Returns the length of the schedule that gives the longest remaining item to the slot that completes it first (ms). */
function computeLptMs(durations) {
  const longestFirst = durations.toSorted((one, other) => other - one);
  return computeScheduleMs(longestFirst, ({ factor, endMs }, ms) => endMs + ms * factor);
}

/** Returns the length of the schedule that gives the next item of the input to the slot that is free first (ms). */
function computeQueueMs(durations) {
  return computeScheduleMs(durations, ({ endMs }) => endMs);
}

async function measure(das, { items, itemMs, secondAttempts }, seed) {
  const code = { text: createScript(items, itemMs, seed) };
  const { job, result, wallMs } = await das.measureJob({ code, input: { range: [0, items] }, secondAttempts });
  const rows = result
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  if (rows.length !== items || rows.some(([item], at) => item !== at)) throw new Error('results are missing');
  const durations = rows.map(([, ms]) => ms);
  const { counts } = await das.call(api.getTimeline, { job: job.id });
  return { wallMs, queueMs: computeQueueMs(durations), lptMs: computeLptMs(durations), discarded: counts.spare };
}

/** Runs a job once for each seed. Returns the means, and their ratios. */
async function measureSeeds(das, job) {
  const runs = [];
  for (let seed = 1; seed <= options.seeds; seed += 1) runs.push(await measure(das, job, seed));
  const getMean = (name) => Math.round(runs.reduce((sum, run) => sum + run[name], 0) / runs.length);
  const [wallMs, queueMs, lptMs, discardedAttempts] = ['wallMs', 'queueMs', 'lptMs', 'discarded'].map(getMean);
  const [toQueue, toLpt] = [queueMs, lptMs].map((ms) => Number((wallMs / ms).toFixed(3)));
  return { ...job, wallMs, queueMs, lptMs, toQueue, toLpt, discardedAttempts };
}

const jobs = await withCluster({ nodes: 3, slots: options.slots }, async (das) => {
  // The first job of a cluster is slower, because V8 has not compiled the code of the services yet.
  await das.measureItems({ ms: 0, items: 1_000 });
  const long = { items: options['long-items'], itemMs: options['long-item-ms'] };
  return [
    await measureSeeds(das, { items: options.items, itemMs: options['item-ms'], secondAttempts: true }),
    await measureSeeds(das, { ...long, secondAttempts: true }),
    await measureSeeds(das, { ...long, secondAttempts: false }),
  ];
});
console.table(jobs);
await writeReport(getResultPath('skew.json'), { slots: options.slots, seeds: options.seeds, slowness, jobs });
if (jobs[0].toQueue > ratioMax) {
  console.error(`the first job took ${jobs[0].toQueue} times as long as the ideal queue; the limit is ${ratioMax}`);
  process.exitCode = 1;
}
