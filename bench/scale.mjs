// Attaches more and more simulated executors to a real, secured cluster. For each size, it measures the idle cluster and a job. At the
// largest size, it runs another job, during which `--churn` executors crash and as many join. With `--failover`, it kills the leader during
// a last job. Exit code 1 if a result is incomplete or the leader changed without a reason. Linux only.
// `node bench/scale.mjs [--nodes 50,200,1000] [--slots 64] [--seconds 30,60,180] [--churn 100] [--event-seconds 60] [--item-ms 2000]
// [--idle-seconds 15] [--uneven] [--failover] [--out FILE]`. `--seconds` is the work of a job for each slot, for each size.
// `--uneven` gives the executors speeds of ±20 %, because equal items reward wrong designs.
// A run without options or with `--record` writes bench/results/scale.json, and the tables and charts of docs/internals/scale.md.
import { loadavg } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { clock, waitFor, withScaleCluster } from './scale/cluster.mjs';
import { Fleet } from './scale/fleet.mjs';
import { measureIdle, measureJob } from './scale/measure.mjs';
import { formatTables, writeDocs } from './scale/report.mjs';

const {
  out,
  record: mustRecord,
  ...options
} = readOptions({
  nodes: '50,200,1000',
  slots: 64,
  seconds: '30,60,180',
  churn: 100,
  'event-seconds': 60,
  'item-ms': 2_000,
  'idle-seconds': 15,
  uneven: false,
  failover: false,
  out: '',
  record: false,
});
const [sizes, durations] = [options.nodes, options.seconds].map((list) => list.split(',').map(Number));
/** Time in which the cluster learns of new executors (ms). */
const settleMs = 2_000;
const report = { options, loadBefore: loadavg()[0], idle: [], jobs: [] };

function record(list, figures) {
  list.push(figures);
  console.log(JSON.stringify(figures));
}

/** Kills the leader. Returns the time until its successor has loaded the job and sends its first assignment. */
async function killLeader({ nodes }, { firstAssignments }) {
  const terms = firstAssignments.size;
  const from = clock.monotonic();
  await nodes.leader.kill('SIGKILL');
  await waitFor('an assignment of the next leader', async () => firstAssignments.size > terms, 120_000);
  return { failoverMs: Math.round([...firstAssignments.values()].at(-1) - from) };
}

await withScaleCluster(async (cluster) => {
  const fleet = new Fleet(cluster, { slots: options.slots, itemMs: options['item-ms'], isUneven: options.uneven });
  for (const [index, nodes] of sizes.entries()) {
    const start = await fleet.prepare(nodes - fleet.executors.length);
    await start();
    await pause(settleMs);
    record(report.idle, { nodes, ...(await measureIdle(cluster, options['idle-seconds'])) });
    record(report.jobs, { nodes, ...(await measureJob(cluster, fleet, durations[index] ?? durations.at(-1))) });
  }
  const measureEvent = async (event, disturb) => {
    const figures = await measureJob(cluster, fleet, options['event-seconds'], disturb);
    record(report.jobs, { nodes: sizes.at(-1), event, ...figures });
  };
  if (options.churn > 0) {
    const start = await fleet.prepare(options.churn);
    await measureEvent(`${options.churn} replaced`, () => fleet.crash(options.churn).then(start));
  }
  if (options.failover) await measureEvent('leader killed', () => killLeader(cluster, fleet));
});

console.log(formatTables(report));
const isRecorded = mustRecord || process.argv.length === 2;
if (isRecorded || out !== '') await writeReport(out || getResultPath('scale.json'), report);
if (isRecorded) await writeDocs(report);
const hasFailed = ({ isComplete, leaderChanges, failoverMs }) =>
  isComplete === false || (leaderChanges > 0 && !failoverMs);
if ([...report.idle, ...report.jobs].some(hasFailed)) process.exitCode = 1;
