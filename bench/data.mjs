// Compares jobs that move data with the simplest programs that do the same work, and prints a Markdown table. Needs `parallel`.
// `node bench/data.mjs [--rounds 2] [--only A,B-joined] [--scale 1] [--build CLONE] [--against CLONE] [--large]`
//   --scale    multiplies the number of files and items, for example 0.02 for a quick trial
//   --build    measures another clone; the path of a launcher `das` is used as it is, which saves the time to build the package
//   --against  also measures this clone or launcher, as "before"
//   --large    runs very large inputs instead, and reports the memory of the processes; needs 50 GB of free disk space
// A run of all workloads at scale 1 writes bench/results/data.json or data-large.json, and the table in docs/internals/benchmarks.md.
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { installBuild, startCluster } from './data/builds.mjs';
import { measureLarge } from './data/large.mjs';
import { formatLarge, formatWorkloads, publish } from './data/tables.mjs';
import { withTrial, workloads } from './data/workloads.mjs';
import { median, withFolder } from './lib/cluster.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const defaults = { rounds: 2, only: '', scale: 1, build: join(import.meta.dirname, '..'), against: '', large: false };
const { rounds, only, scale, build, against, large } = readOptions(defaults);
/** Size of the first run of a workload, which is not measured, as a share of the measured size. */
const warmUpShare = 0.05;

const ids = workloads.map(({ id }) => id);
const wanted = only === '' ? ids : only.split(',');
if (!wanted.every((id) => ids.includes(id))) throw new Error(`--only accepts ${ids.join(',')}`);
if (!(rounds >= 1 && scale > 0)) throw new Error('--rounds and --scale must be positive numbers');

/** Runs the limit and each cluster in turns. Resolves with the times of each of them in each round. */
async function measureRounds(workload, clusters, place) {
  const sides = [
    { name: 'limit', measure: workload.limit },
    ...clusters.map((cluster) => ({ ...cluster, measure: workload.ours })),
  ];
  for (const side of sides) await withTrial(place, { ...side, scale: scale * warmUpShare }, side.measure);
  const samples = Object.fromEntries(sides.map(({ name }) => [name, []]));
  for (let round = 0; round < rounds; round += 1)
    for (const side of round % 2 === 0 ? sides : [...sides].reverse()) {
      const times = await withTrial(place, { ...side, scale }, side.measure);
      samples[side.name].push(times);
      console.error(`${workload.id}, ${side.name}: ${times.wallMs.toFixed(0)} ms, CPU ${times.cpuMs.toFixed(0)} ms`);
    }
  return samples;
}

async function measureWorkload(workload, clusters, place) {
  const { id, title, limitName, goal, isJoined } = workload;
  const able = isJoined ? [] : clusters;
  const stops = [];
  try {
    for (const build of isJoined ? clusters : []) {
      // Only a cluster with TLS admits machines.
      const cluster = await startCluster({ ...build, env: { ...build.env, DAS_TLS: 'on' } }, place, 'secured');
      able.push(cluster);
      stops.push(cluster.stop);
      stops.push(await cluster.join());
    }
    const samples = await measureRounds(workload, able, place);
    const summarize = (all) => ({
      wallMs: median(all.map((one) => one.wallMs)),
      cpuMs: median(all.map((one) => one.cpuMs)),
    });
    const medians = Object.fromEntries(Object.entries(samples).map(([name, all]) => [name, summarize(all)]));
    const ratio = medians.ours && medians.ours.wallMs / medians.limit.wallMs;
    return { id, title, limitName, goal, ratio, medians, samples };
  } finally {
    for (const stop of stops.reverse()) await stop();
  }
}

async function* measureWorkloads(ours, place) {
  const builds = against === '' ? [ours] : [ours, await installBuild('before', against, place)];
  const clusters = [];
  try {
    for (const one of builds) clusters.push(await startCluster(one, place));
    for (const workload of workloads)
      if (wanted.includes(workload.id)) yield await measureWorkload(workload, clusters, place);
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}

const rows = [];
const formatRows = () => (large ? formatLarge(rows) : formatWorkloads(rows, against !== ''));
try {
  await withFolder(async (cwd, signal) => {
    const place = { cwd, signal };
    // If root starts a cluster, Postgres and the workers run as other users.
    await chmod(cwd, 0o755);
    const ours = await installBuild('ours', build, place);
    for await (const row of large ? measureLarge(ours, scale, place) : measureWorkloads(ours, place)) rows.push(row);
  });
} finally {
  // After a failure, the finished rows are still useful.
  console.log(await formatRows());
}
if (scale === 1 && only === '') {
  const name = large ? 'data-large' : 'data';
  await writeReport(getResultPath(`${name}.json`), { rows });
  await publish(name, await formatRows());
}
