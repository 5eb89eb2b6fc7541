// Runs the same work with DAS Node and with other products, one after the other, and prints one table.
// `node bench/peers.mjs [--rounds 3] [--only 'dask|celery'] [--scale 1] [--batches] [--conda FOLDER]` first installs the missing Debian
// packages, which needs root or sudo. `--batches` omits the runs with one task per item, which take more than half of the time. `--conda`
// keeps Ray and Dask in a folder for the next run. At scale 1, it writes bench/results/peers.json.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median, withCluster } from './lib/cluster.mjs';
import { textCount, writeTexts } from './lib/inputs.mjs';
import { run as runInGroup } from './lib/processes.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';
import { installPeers, readModuleVersion, python, withServers } from './peers/servers.mjs';

const options = readOptions({ rounds: 3, only: '', scale: 1, batches: false, conda: '' });
const { rounds, only, scale, conda: condaFolder } = options;
const modes = options.batches ? ['batch'] : ['single', 'batch'];
const slots = 2;
const run = promisify(execFile);
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupted.abort());

/** The measured durations of an item, as CPU time (ms). */
const sizes = [0.1, 1, 10];
/** CPU time that each slot needs for its share of a job (ms). */
const jobMs = 3000 * scale;
const programMsMax = 600_000;
const latencyJobs = Math.ceil(60 * scale);

/**
 * Approximate overhead per item if each item is a separate task (ms). Slow products get fewer items, so that a round takes seconds and not
 * minutes.
 */
const overheadMs = { 'GNU parallel': 30, Dask: 2, Ray: 2, Celery: 2, 'DAS Node': 2 };

const products = {
  'DAS Node': { program: 'das_items.py', version: () => run('git', ['rev-parse', '--short', 'HEAD']) },
  'multiprocessing.Pool': { program: 'pool.py', version: () => run(python, ['--version']) },
  'GNU parallel': { program: 'parallel.py', version: () => run('parallel', ['--version']) },
  Dask: { program: 'dask_items.py', version: (conda) => readModuleVersion('distributed', conda) },
  Ray: { program: 'ray_items.py', isConda: true, version: (conda) => readModuleVersion('ray', conda) },
  Celery: { program: 'celery_items.py', version: () => readModuleVersion('celery') },
};

/**
 * Returns the jobs to measure: one for each duration of an item, the word count, and a trivial job.
 * @returns {{ rounds: number, ms?: number, items?: number, texts?: string }[]}
 */
function listJobs(name, mode, texts) {
  const overhead = mode === 'single' ? (overheadMs[name] ?? 0) : 0;
  const work = sizes.map((ms) => ({ ms, items: Math.ceil((jobMs * slots) / (ms + overhead)), rounds }));
  // A process for each file takes about a minute.
  const wordRounds = overhead > 10 ? 1 : rounds;
  return [...work, { texts, rounds: wordRounds }, { ms: 0, items: 1, rounds: latencyJobs }];
}

/** Runs the jobs with DAS Node. Returns the wall times of the rounds of each job (ms). */
async function measureDasNode(program, jobs, mode, { env }) {
  return await withCluster({ nodes: 1, slots }, async (_, cluster) => {
    const place = { env: { ...env, DAS_URL: cluster.urls[0], DAS_TOKEN_FILE: cluster.tokenFile }, conda: undefined };
    const [, ...walls] = await runProgram(program, [{ ms: 0, items: 2000, rounds: 1 }, ...jobs], mode, place);
    return walls;
  });
}

/** Runs the jobs with the program of a product. The programs of the other products also start and stop their workers. */
async function runProgram(program, jobs, mode, { env, conda }) {
  const runtime = /ray|dask/.test(program) ? (conda ?? python) : python;
  const args = [join(import.meta.dirname, 'peers', program), JSON.stringify(jobs), String(slots), mode];
  const timer = setTimeout(() => interrupted.abort(new Error(`${program} has not ended in time`)), programMsMax);
  // An interruption must reach the workers too, and they must end before Redis does.
  const running = runInGroup([runtime, ...args], { cwd: env.PEERS_FOLDER, env, signal: interrupted.signal });
  return JSON.parse(await running.finally(() => clearTimeout(timer)));
}

async function measure(name, mode, place) {
  const jobs = listJobs(name, mode, place.texts);
  const walls = await (name === 'DAS Node' ? measureDasNode : runProgram)(products[name].program, jobs, mode, place);
  const efficiency = sizes.map((ms, index) => (ms * jobs[index].items) / slots / median(walls[index]));
  return { name, mode, efficiency, wordCountMs: median(walls.at(-2)), trivialMs: median(walls.at(-1)), jobs, walls };
}

const format = ({ name, mode, efficiency, wordCountMs, trivialMs }) =>
  [
    `${name}, ${mode === 'single' ? 'one task per item' : 'batches'}`.padEnd(42),
    ...efficiency.map((share) => `${(share * 100).toFixed(share < 0.1 ? 1 : 0)} %`.padStart(9)),
    `${(wordCountMs / 1000).toFixed(2)} s`.padStart(12),
    `${trivialMs.toFixed(1)} ms`.padStart(12),
  ].join('');

const wanted = new RegExp(only, 'i');

await installPeers();
const versions = {};
const rows = await withServers(condaFolder, async (env, conda) => {
  const texts = join(env.PEERS_FOLDER, 'texts');
  await writeTexts(texts, Math.ceil(textCount * scale));
  if (conda === undefined) console.log('Ray is not measured, because micromamba is missing.');
  console.log(
    `${'efficiency with items of'.padEnd(42)}${sizes.map((ms) => `${ms} ms`.padStart(9)).join('')}  word count trivial job`,
  );
  const measured = [];
  for (const [name, { isConda, version }] of Object.entries(products)) {
    if (!wanted.test(name) || (isConda && conda === undefined)) continue;
    versions[name] = (await version(conda)).stdout.trim().split('\n')[0];
    for (const mode of modes) {
      measured.push(await measure(name, mode, { env, conda, texts }));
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
if (scale === 1) await writeReport(getResultPath('peers.json'), { versions, rows });
