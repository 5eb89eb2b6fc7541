// Compares short jobs with `multiprocessing.Pool`, and a trivial job with the start of a Python process, in about three minutes.
// `node bench/quick.mjs [--rounds 5] [--record]` prints the ratios. Exit code 1 if a ratio is more than 15 % below the recorded one.
// `--record` writes the ratios to bench/results/quick.json.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { parseArgs, promisify } from 'node:util';
import { api } from '../libs/contracts/dist/index.js';
import { median, measurePool, withCluster } from './lib/cluster.mjs';
import { getResultPath, writeReport } from './lib/report.mjs';
import { withConnection } from './lib/rest-latency.mjs';

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '5' }, record: { type: 'boolean', default: false } },
});
const rounds = Number(values.rounds);
const slots = 2;
/** The benchmark fails if a measured ratio is less than this share of the recorded ratio. */
const leastShare = 0.85;
const run = promisify(execFile);
const jobs = [
  { name: '100,000 empty items', ms: 0, items: 100_000 },
  { name: '4,000 items of 1 ms', ms: 1, items: 4_000 },
  { name: '400 items of 10 ms', ms: 10, items: 400 },
];
const trivialJobs = 100;

async function measurePythonStart() {
  const from = performance.now();
  await run('/usr/bin/python3', ['-I', '-c', 'pass']);
  return performance.now() - from;
}

/** Returns the wall times and the number of parts of one kind of job, and the wall times of `multiprocessing.Pool`. */
async function compareJob(das, job) {
  const [mine, theirs, parts] = [[], [], []];
  for (let round = 0; round < rounds; round += 1) {
    const { job: ended, wallMs } = await das.measureItems(job);
    mine.push(wallMs);
    theirs.push(await measurePool(job, slots));
    parts.push((await das.call(api.listParts, { job: ended.id, limit: 1_000 })).parts.length);
  }
  return { name: job.name, mine, theirs, parts: median(parts) };
}

async function compareTrivialJob(once) {
  const [mine, theirs] = [[], []];
  for (let job = 0; job < trivialJobs; job += 1) await once();
  for (let job = 0; job < trivialJobs; job += 1) {
    mine.push(await once());
    if (job % 5 === 0) theirs.push(await measurePythonStart());
  }
  return { name: 'a trivial job over REST', mine, theirs, parts: 1 };
}

const rows = await withCluster({ nodes: 1, slots }, async (das, cluster) => {
  // Runs a job before the measurement. Otherwise, the node would still compile its own code during the measurement. `multiprocessing.Pool`
  // also starts its workers before it is measured.
  await das.measureItems({ ms: 0, items: 2_000 }, { itemsPerPart: 1 });
  const compared = [];
  for (const job of jobs) compared.push(await compareJob(das, job));
  compared.push(await withConnection(cluster, compareTrivialJob));
  return compared;
});

const file = getResultPath('quick.json');
const recorded = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).ratios : {};
const ratios = {};
for (const { name, mine, theirs, parts } of rows) {
  const ratio = (ratios[name] = median(theirs) / median(mine));
  const hasFallen = ratio < leastShare * (recorded[name] ?? 0);
  if (hasFallen) process.exitCode = 1;
  console.log(
    `${name.padEnd(24)} ${median(mine).toFixed(1).padStart(7)} ms, reference ${median(theirs).toFixed(1).padStart(7)} ms, ` +
      `ratio ${ratio.toFixed(3)} (recorded ${recorded[name]?.toFixed(3) ?? '–'}), parts ${parts}${hasFallen ? '  SLOWER' : ''}`,
  );
}
if (values.record) await writeReport(file, { rounds, ratios, rows });
