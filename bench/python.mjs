// Measures the Python client next to multiprocessing.Pool, ProcessPoolExecutor and loky, one after the other.
// `node bench/python.mjs [--rounds 3] [--only 'latency|arrays'] [--scale 1] [--python /usr/bin/python3] [--dask]`
// The interpreter needs scikit-learn, and for `--dask` also distributed. A complete run writes bench/results/python.json.
// Exits with code 1 if a goal is missed at scale 1.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median, withCluster, withFolder } from './lib/cluster.mjs';
import { watchTotalMemory } from './lib/process-memory.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const defaults = { rounds: 3, only: '', scale: 1, python: '/usr/bin/python3', dask: false };
const { rounds, only, scale, python, dask } = readOptions(defaults);
const slots = 2;
const names = { das: 'DAS Node', multiprocessing: 'Pool', pool: 'ProcessPoolExecutor', loky: 'loky', dask: 'Dask' };

/**
 * `title` contains N for the size. `peer` is the product to which DAS Node is compared. `share` is the goal, as a share
 * of the speed of that product, and `msMax` is a goal in time.
 */
const workloads = [
  { name: 'short', size: 50_000, title: 'map, N calls of 0.1 ms', peer: 'multiprocessing', share: 0.95 },
  { name: 'long', size: 10_000, title: 'map, N calls of 1 ms', peer: 'multiprocessing', share: 0.98 },
  { name: 'map', size: 100_000, title: 'map, N empty calls', peer: 'multiprocessing', share: 0.25 },
  { name: 'submit', size: 5_000, title: 'N empty calls of submit', peer: 'pool', share: 1 },
  { name: 'arrays', size: 20, title: 'ten different arrays of N MB', peer: 'pool', share: 1 },
  { name: 'latency', size: 500, title: 'one call after the other', peer: 'pool', msMax: 5 },
  { name: 'loop', size: 10_000, title: 'joblib with N empty calls', peer: 'loky' },
  { name: 'grid', size: 12, title: 'grid search, N candidates', peer: 'loky', share: 0.77 },
  { name: 'shared', size: 100, title: 'an array of N MB, 20 calls', peer: 'loky' },
  { name: 'shared', size: 1_000, title: 'an array of N MB, 20 calls', peer: 'loky' },
];

/** Returns the time of each round (ms). For a shared array, also returns the highest memory of the client, the workers and the servers (MiB). */
function measure(product, name, size) {
  const run = (variables) =>
    withFolder(async (cwd, signal) => {
      const args = [join(import.meta.dirname, 'python/calls.py'), product, slots, rounds, name, size].map(String);
      const root = join(import.meta.dirname, '..');
      const paths = { PATH: `${root}:${process.env.PATH}`, PYTHONPATH: join(root, 'sdk/python/src') };
      const env = { ...process.env, ...variables, ...paths };
      // Reading the memory costs CPU time, which would distort short calls.
      const memory = name === 'shared' ? watchTotalMemory() : undefined;
      const { stdout } = await promisify(execFile)(python, args, { cwd, env, signal, killSignal: 'SIGINT' });
      return { ms: JSON.parse(stdout), peakMiB: memory?.stop() };
    });
  if (product !== 'das') return run({});
  return withCluster({ nodes: 1, slots, env: { DAS_PYTHON: python } }, (_, { urls, tokenFile }) =>
    run({ DAS_URL: urls[0], DAS_TOKEN_FILE: tokenFile }),
  );
}

function formatResult(product, { ms, peakMiB }) {
  const memory = peakMiB === undefined ? '' : `, ${peakMiB.toFixed()} MiB`;
  return `${names[product]} ${median(ms).toFixed(1)} ms${memory}`.padEnd(36);
}

const rows = [];
for (const { name, peer, share: goal, msMax, ...workload } of workloads) {
  if (!new RegExp(only).test(name)) continue;
  const size = Math.ceil(workload.size * scale);
  const title = workload.title.replace('N', size.toLocaleString('en'));
  const raw = {};
  for (const product of ['das', peer, ...(dask && name !== 'shared' ? ['dask'] : [])])
    raw[product] = await measure(product, name, size);
  const share = median(raw[peer].ms) / median(raw.das.ms);
  const hasGoal = scale === 1 && (goal ?? msMax) !== undefined;
  const isMet = hasGoal ? share >= (goal ?? 0) && median(raw.das.ms) <= (msMax ?? Infinity) : undefined;
  const verdict = hasGoal ? `, goal ${goal ?? `${msMax} ms`} ${isMet ? 'met' : 'MISSED'}` : '';
  const cells = Object.entries(raw).map(([product, result]) => formatResult(product, result));
  console.log(`${title.padEnd(34)}${cells.join('')}share of the speed ${share.toFixed(2)}${verdict}`);
  rows.push({ title, share, isMet, raw });
}
if (scale === 1 && only === '') await writeReport(getResultPath('python.json'), { rounds, slots, rows });
process.exitCode = rows.some(({ isMet }) => isMet === false) ? 1 : 0;
