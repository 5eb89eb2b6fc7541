// Runs the same work with DAS Node and with other products, one after the other, and prints one table.
// `node bench/peers.mjs [--rounds 3] [--only 'dask|celery']` writes the figures to bench/results/peers.json. The program first installs the
// missing Debian packages, which needs root or sudo.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median, withCluster } from './lib/cluster.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';
import { installPeers, readModuleVersion, python, withServers } from './peers/servers.mjs';

const { rounds, only } = readOptions({ rounds: 3, only: '' });
const slots = 2;
const run = promisify(execFile);
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupted.abort());

/** The measured durations of an item, as CPU time (ms). */
const sizes = [0.1, 1, 10];
/** CPU time that each slot needs for its share of a job (ms). */
const jobMs = 3000;
const latencyJobs = 60;

/**
 * Approximate overhead per item if each item is a separate task (ms). Slow products get fewer items, so that a round takes seconds and not
 * minutes.
 */
const overheadMs = { 'GNU parallel': 30, Dask: 2, Ray: 2, Celery: 2, 'DAS Node': 2 };

const products = {
  'DAS Node': { version: () => run('git', ['rev-parse', '--short', 'HEAD']) },
  'multiprocessing.Pool': { program: 'pool.py', version: () => run(python, ['--version']) },
  'GNU parallel': { program: 'parallel.py', version: () => run('parallel', ['--version']) },
  Dask: { program: 'dask_items.py', version: (conda) => readModuleVersion('distributed', conda) },
  Ray: { program: 'ray_items.py', isConda: true, version: (conda) => readModuleVersion('ray', conda) },
  Celery: { program: 'celery_items.py', version: () => readModuleVersion('celery') },
};

/** Returns the jobs to measure: one for each duration of an item, and then a trivial job. */
function jobsFor(name, mode) {
  const overhead = mode === 'single' ? (overheadMs[name] ?? 0) : 0;
  const work = sizes.map((ms) => ({ ms, items: Math.round((jobMs * slots) / (ms + overhead)), rounds }));
  return [...work, { ms: 0, items: 1, rounds: latencyJobs }];
}

/** Runs the jobs with DAS Node. Returns the wall times of the rounds of each job (ms). */
async function measureDasNode(jobs, mode) {
  return await withCluster({ nodes: 1, slots }, async (das) => {
    const options = mode === 'single' ? { itemsPerPart: 1 } : {};
    await das.measureItems({ ms: 0, items: 2000 }, options);
    const walls = [];
    for (const job of jobs) {
      const times = [];
      for (let round = 0; round < job.rounds; round += 1) times.push((await das.measureItems(job, options)).wallMs);
      walls.push(times);
    }
    return walls;
  });
}

/** Runs the jobs with another product. `program` starts the workers of that product, runs the jobs and stops the workers. */
async function measurePeer(program, jobs, mode, { env, conda }) {
  const runtime = /ray|dask/.test(program) ? (conda ?? python) : python;
  const args = [join(import.meta.dirname, 'peers', program), JSON.stringify(jobs), String(slots), mode];
  const { stdout } = await run(runtime, args, {
    env,
    timeout: 600_000,
    signal: interrupted.signal,
    // With this signal, Python programs stop their workers before they exit.
    killSignal: 'SIGINT',
  });
  return JSON.parse(stdout);
}

async function measure(name, mode, place) {
  const jobs = jobsFor(name, mode);
  const { program } = products[name];
  const walls = program ? await measurePeer(program, jobs, mode, place) : await measureDasNode(jobs, mode);
  const efficiency = jobs.slice(0, -1).map(({ ms, items }, index) => (ms * items) / slots / median(walls[index]));
  return { name, mode, efficiency, trivialMs: median(walls.at(-1)), jobs, walls };
}

const format = ({ name, mode, efficiency, trivialMs }) =>
  [
    `${name}, ${mode === 'single' ? 'one task per item' : 'batches'}`.padEnd(42),
    ...efficiency.map((share) => `${(share * 100).toFixed(share < 0.1 ? 1 : 0)} %`.padStart(9)),
    `${trivialMs.toFixed(1)} ms`.padStart(12),
  ].join('');

const wanted = new RegExp(only, 'i');

await installPeers();
const versions = {};
const rows = await withServers(async (env, conda) => {
  if (conda === undefined) console.log('Ray is not measured, because micromamba is missing.');
  console.log(
    `${'efficiency with items of'.padEnd(42)}${sizes.map((ms) => `${ms} ms`.padStart(9)).join('')} trivial job`,
  );
  const measured = [];
  for (const [name, { isConda, version }] of Object.entries(products)) {
    if (!wanted.test(name) || (isConda && conda === undefined)) continue;
    versions[name] = (await version(conda)).stdout.trim().split('\n')[0];
    for (const mode of ['single', 'batch']) {
      measured.push(await measure(name, mode, { env, conda }));
      console.log(format(measured.at(-1)));
    }
  }
  return measured;
});

console.log(
  Object.entries(versions)
    .map(([name, version]) => `${name}: ${version}`)
    .join('\n'),
);
await writeReport(getResultPath('peers.json'), { versions, rows });
