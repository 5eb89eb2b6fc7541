// Measures the Python client next to ProcessPoolExecutor, loky and Dask, one after the other, and prints one table.
// `node bench/python.mjs [--rounds 3] [--only 'latency|array'] [--scale 1] [--python /usr/bin/python3]`
// The interpreter needs scikit-learn and distributed. A complete run writes bench/results/python.json. Exits with code 1 if a
// goal is missed at scale 1.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median, withCluster, withFolder } from './lib/cluster.mjs';
import { watchTotalMemory } from './lib/process-memory.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { rounds, only, scale, python } = readOptions({ rounds: 3, only: '', scale: 1, python: '/usr/bin/python3' });
const slots = 2;
const names = { das: 'DAS Node', pool: 'ProcessPool', loky: 'loky', dask: 'Dask' };
const backends = ['das', 'loky', 'dask'];

/** `title` contains N for the size. `meets` gets the median time of each product (ms). */
const workloads = [
  { name: 'latency', size: 500, title: 'one call after the other', meets: (ms) => ms.das <= 5 && ms.das < ms.dask },
  { name: 'submit', size: 1_000, title: 'N empty calls of submit', meets: (ms) => ms.das <= 1_000 },
  { name: 'map', size: 100_000, title: 'map over N empty calls', meets: (ms) => ms.das <= 2_000 },
  { name: 'loop', size: 10_000, title: 'joblib with N empty calls', products: backends },
  {
    name: 'grid',
    size: 12,
    title: 'grid search, N candidates',
    products: backends,
    meets: (ms) => ms.das <= 1.3 * ms.loky,
  },
  { name: 'array', size: 100, title: 'an array of N MB, 20 calls', products: ['das', 'loky'] },
  { name: 'array', size: 1_000, title: 'an array of N MB, 20 calls', products: ['das', 'loky'] },
];

/** Returns the time of each round (ms). For arrays, also returns the highest memory of the client, the workers and the servers (MiB). */
function measure(product, name, size) {
  const run = (variables) =>
    withFolder(async (cwd, signal) => {
      const args = [join(import.meta.dirname, 'python/calls.py'), product, slots, rounds, name, size].map(String);
      const env = { ...process.env, ...variables, PYTHONPATH: join(import.meta.dirname, '../sdk/python/src') };
      // Reading the memory costs CPU time, which would distort short calls.
      const memory = name === 'array' ? watchTotalMemory() : undefined;
      const { stdout } = await promisify(execFile)(python, args, { cwd, env, signal, killSignal: 'SIGINT' });
      return { ms: JSON.parse(stdout), peakMiB: memory?.stop() };
    });
  if (product !== 'das') return run({});
  return withCluster({ nodes: 1, slots, env: { DAS_PYTHON: python } }, (_, { urls, tokenFile }) =>
    run({ DAS_URL: urls[0], DAS_TOKEN_FILE: tokenFile }),
  );
}

const printRow = (title, formatCell, end = '') =>
  console.log(
    `${title.padEnd(34)}${Object.keys(names)
      .map((product) => (formatCell(product) ?? '').padStart(13))
      .join('')}  ${end}`,
  );

printRow('', (product) => names[product], 'ratio to loky');
const rows = [];
for (const { name, meets, products = Object.keys(names), ...workload } of workloads) {
  if (!new RegExp(only).test(name)) continue;
  const size = Math.ceil(workload.size * scale);
  const title = workload.title.replace('N', size.toLocaleString('en'));
  const raw = {};
  for (const product of products) raw[product] = await measure(product, name, size);
  const ms = Object.fromEntries(products.map((product) => [product, median(raw[product].ms)]));
  const isMet = scale === 1 ? meets?.(ms) : undefined;
  const verdict = isMet === undefined ? '' : `, goal ${isMet ? 'met' : 'MISSED'}`;
  printRow(title, (product) => ms[product]?.toFixed(1).concat(' ms'), `${(ms.das / ms.loky).toFixed(2)}${verdict}`);
  if (name === 'array')
    printRow('  highest memory of all processes', (product) => raw[product]?.peakMiB.toFixed().concat(' MiB'));
  rows.push({ title, ms, isMet, raw });
}
if (scale === 1 && only === '') await writeReport(getResultPath('python.json'), { rounds, slots, rows });
process.exitCode = rows.some(({ isMet }) => isMet === false) ? 1 : 0;
