// Measures how much faster the example das-quality runs on 2 to 5 equal nodes than on one. The time is from the submission to the last byte
// of the result, so it includes `split` and `gather`.
// The services and workers of each node share a CPU quota of 0.3 cores (cgroup v1; needs root).
// `node bench/speedup.mjs [--rounds 3] [--items 1200] [--cpu-ms 15]` writes the figures to bench/results/speedup.json, and
// draws docs/images/speedup.svg. With `--bus mqtt`, the nodes use mosquitto, and the only output file is bench/results/speedup-mqtt.json.
// With other items, nodes or CPU times, it writes no file. It fails if a speed-up is below 0.7·N.
// To measure an installed package, set DAS_NODE_PROGRAM to its `dist/node.js`.
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { provideWebsocketClient, startDasServer } from '../tools/das-quality.mjs';
import { drawLineChart } from './lib/plot.mjs';
import { median, withCluster } from './lib/cluster.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';

/** The job of the published figures. */
const standard = { items: 1200, 'cpu-ms': 15, nodes: '1,2,3,4,5' };
const given = readOptions({ rounds: 3, ...standard, bus: process.env.DAS_TEST_BUS ?? 'nats' });
const { rounds, items, 'cpu-ms': cpuMs, nodes, bus } = given;
const isStandard = Object.entries(standard).every(([name, value]) => given[name] === value);
/** The benchmark requires this share of the ideal speed-up. */
const efficiencyMin = 0.7;
const counts = nodes.split(',').map(Number);
const quota = 0.3;
/** Pause after the start of a cluster (ms). With their small quota, the nodes need this time to start their workers. */
const settleMs = 15_000;
const periodUs = 20_000;
const root = '/sys/fs/cgroup/cpu/das-bench';
const repository = join(import.meta.dirname, '..');

function group(index) {
  const path = `${root}/node-${index}`;
  mkdirSync(path, { recursive: true });
  writeFileSync(`${path}/cpu.cfs_period_us`, String(periodUs));
  writeFileSync(`${path}/cpu.cfs_quota_us`, String(periodUs * quota));
  return path;
}

function makeGroups() {
  mkdirSync(root, { recursive: true });
  // Gives the cgroup of the nodes a large share of the CPU. With the default share, all nodes together would get only as much CPU time as
  // one process outside of the cgroup.
  writeFileSync(`${root}/cpu.shares`, '262144');
  return Array.from({ length: Math.max(...counts) }, (_, index) => group(index + 1));
}
function removeGroups() {
  for (let index = 1; index <= Math.max(...counts); index += 1) rmdirSync(`${root}/node-${index}`);
  rmdirSync(root);
}

/** Returns an archive with the files of the job, and with the package that the Python of the nodes may lack. */
async function packCode() {
  const job = ['-C', join(repository, 'examples/das-quality'), 'das_quality.py', 'das_query.py', 'das_router.py'];
  const library = ['-C', await provideWebsocketClient(), 'websocket'];
  return new Blob([execFileSync('tar', ['-c', '--exclude=__pycache__', ...job, ...library])]);
}

function createSubmission(archive, url) {
  const spec = {
    code: { entry: 'das_quality.py' },
    params: { url, cpu_ms: cpuMs },
    network: true,
    retries: 2,
    timeoutMs: 60_000,
  };
  const form = new FormData();
  form.set('spec', JSON.stringify(spec));
  form.set('code', archive, 'das-quality.tar');
  return form;
}

const archive = await packCode();
const raw = new Map(counts.map((count) => [count, []]));
makeGroups();
// The server runs outside of the cgroups, so it uses no CPU time of a node.
const server = await startDasServer(items);
try {
  for (let round = 1; round <= rounds; round += 1) {
    for (const count of counts) {
      const nodeEnv = (name) => ({ DAS_BENCH_CGROUP: `${root}/${name}` });
      const options = { nodes: count, slots: 1, nodeEnv, program: join(import.meta.dirname, 'lib/limited-node.mjs') };
      const measured = await withCluster({ ...options, env: { DAS_TEST_BUS: bus } }, async (das) => {
        await pause(settleMs);
        const { job, wallMs } = await das.measureJob(createSubmission(archive, server.url));
        return { wallMs, items: job.items.total };
      });
      raw.get(count).push(measured);
      console.log(`round ${round}, N = ${count}: ${(measured.wallMs / 1000).toFixed(1)} s for ${measured.items} items`);
    }
  }
} finally {
  await server.stop();
  removeGroups();
}

const base = counts[0] * median(raw.get(counts[0]).map(({ wallMs }) => wallMs));
const speedup = counts.map((nodes) => {
  const wallMs = median(raw.get(nodes).map((one) => one.wallMs));
  return { nodes, wallMs, speedup: base / wallMs, efficiency: base / wallMs / nodes };
});
for (const { nodes, wallMs, speedup: times, efficiency } of speedup) {
  console.log(
    `N = ${nodes}: ${(wallMs / 1000).toFixed(1)} s, ${times.toFixed(2)} times as fast, efficiency ${(efficiency * 100).toFixed(0)} %`,
  );
}
const report = { bus, quota, periodUs, cpuMs, rounds, speedup, raw: Object.fromEntries(raw) };
if (isStandard) await writeReport(getResultPath(bus === 'nats' ? 'speedup.json' : `speedup-${bus}.json`), report);
const chart = drawLineChart({
  title: 'Speed-up of a job on several nodes',
  description: speedup.map((row) => `${row.nodes} nodes: ${row.speedup.toFixed(2)}`).join(', '),
  x: 'nodes',
  y: 'times as fast as one node',
  log: false,
  series: [
    { name: 'ideal', points: counts.map((count) => [count, count]), reference: true },
    { name: 'das-quality', points: speedup.map((row) => [row.nodes, row.speedup]) },
  ],
});
if (isStandard && bus === 'nats') writeFileSync(join(repository, 'docs/images/speedup.svg'), chart);
for (const { nodes } of speedup.filter(({ efficiency }) => efficiency < efficiencyMin)) {
  console.error(`error: the speed-up on ${nodes} nodes is below ${efficiencyMin}·N`);
  process.exitCode = 1;
}
