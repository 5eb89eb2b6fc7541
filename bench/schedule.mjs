// Measures how well the scheduler uses the slots, in virtual time. So the figures do not depend on the machine, and CI checks their bounds.
// `node bench/schedule.mjs [--only NAME,NAME] [--uneven] [--delay-ms 0.1] [--record]`. Exit code 1 if a figure is outside its bounds.
// `--uneven` gives the nodes of every case speeds of ±20 %. `--delay-ms` is the time of a message to or from a node. Both switch the
// bounds off. `--record` writes bench/results/schedule.json.
import { createJobRecord } from '../libs/jobs/scheduler/dist/testing/assigner.scenario.js';
import { defaultAssignerConfig } from '../libs/jobs/scheduler/dist/index.js';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { getItemMs } from './scale/executor.mjs';
import { VirtualCluster } from './schedule/cluster.mjs';

const defaults = { only: '', uneven: false, 'delay-ms': 0.1, record: false };
const options = readOptions(defaults);

/** Each simulated node stands for `scale` nodes: the costs are that much higher, and the budget is that much lower. */
const large = { nodes: 50, scale: 4, slots: 64, itemMs: 2_000, seconds: 150 };
/** `seconds` is the work for each slot. `slowness` multiplies the costs. */
const cases = {
  small: { nodes: 2, slots: 2, itemMs: 10, seconds: 30, min: { busy: 0.98 }, max: { firstTenthS: 3.5 } },
  large: { ...large, min: { busy: 0.78 } },
  uneven: { ...large, uneven: true, min: { busy: 0.73 } },
  slow: { ...large, slowness: 3, min: { busy: 0.55 } },
};
/** A job that takes this many times its ideal duration is stuck. */
const stuckFactor = 10;

const round = (value, digits) => Number(value.toFixed(digits));

/** Follows the commits. Returns their number, and the time at which a reader of ordered results has the first `wanted` items. */
function watchCommits(cluster, wanted) {
  const seen = { parts: 0, orderedAt: NaN };
  const ends = new Map();
  let ordered = 0;
  cluster.onCommit = ({ rows }) => {
    seen.parts += 1;
    for (const { from, to } of rows) ends.set(from, to);
    while (ends.has(ordered)) ordered = ends.get(ordered);
    if (ordered >= wanted) seen.orderedAt ||= cluster.clock.monotonic();
  };
  return seen;
}

async function measure({ nodes, slots, itemMs, seconds, scale = 1, slowness = 1, uneven = options.uneven }) {
  const config = { partsPerSecond: defaultAssignerConfig.partsPerSecond / scale };
  const cluster = new VirtualCluster({ slowness: scale * slowness, delayMs: options['delay-ms'], config });
  const itemTimesMs = Array.from({ length: nodes }, (_, index) => getItemMs(itemMs, index, uneven));
  await cluster.start(slots, itemTimesMs);
  const items = (nodes * slots * seconds * 1_000) / itemMs;
  const idealMs = items / itemTimesMs.reduce((sum, ms) => sum + slots / ms, 0);
  const seen = watchCommits(cluster, items / 10);
  const from = cluster.clock.monotonic();
  const getElapsedMs = () => cluster.clock.monotonic() - from;
  const job = cluster.submit(createJobRecord('job', items).spec);
  await cluster.clock.advanceUntil(() => job.finishedAt !== undefined || getElapsedMs() > stuckFactor * idealMs);
  if (job.state !== 'succeeded') throw new Error(`the job is in the state ${job.state} after ${getElapsedMs()} ms`);
  const count = (isCounted) => cluster.incidents.filter(isCounted).length;
  return {
    slots: nodes * scale * slots,
    busy: round(idealMs / getElapsedMs(), 3),
    lostS: round((getElapsedMs() - idealMs) / 1_000, 1),
    firstTenthS: round((seen.orderedAt - from) / 1_000, 1),
    parts: seen.parts * scale,
    endedAttempts: count(({ kind, cause }) => kind === 'attemptEnded' && cause !== 'gaveWay'),
    reads: count(({ kind, cause }) => kind !== 'attemptEnded' && cause !== 'newState' && cause !== 'newJob'),
  };
}

/** No case has a fault, so the leader must neither end an attempt nor read parts again. */
function listViolations(figures, { min = {}, max = {} }) {
  const describe = (name, relation, bound) => `${name} is ${figures[name]}, and must be ${relation} ${bound}`;
  return [
    ...Object.entries(min).flatMap(([name, bound]) => (figures[name] >= bound ? [] : describe(name, '≥', bound))),
    ...Object.entries({ endedAttempts: 0, reads: 0, ...max }).flatMap(([name, bound]) =>
      figures[name] <= bound ? [] : describe(name, '≤', bound),
    ),
  ];
}

const hasBounds = !options.uneven && options['delay-ms'] === defaults['delay-ms'];
const results = {};
for (const name of options.only === '' ? Object.keys(cases) : options.only.split(',')) {
  if (!(name in cases)) throw new Error(`--only: there is no case ${name}. Use ${Object.keys(cases).join(', ')}.`);
  results[name] = await measure(cases[name]);
  for (const violation of hasBounds ? listViolations(results[name], cases[name]) : []) {
    console.error(`${name}: ${violation}`);
    process.exitCode = 1;
  }
}
console.table(results);
if (options.record) await writeReport(getResultPath('schedule.json'), { cases: results });
