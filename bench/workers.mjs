// Measures the overhead of a worker that is already started in its sandbox. The figures: the time per part, per item, for the first part of
// a job, and for a trivial job over REST.
// `node bench/workers.mjs [--rounds 5] [--jobs 60]` writes the figures to bench/results/workers.json. Exits with code 1 if a figure exceeds
// its limit.
import { execFile } from 'node:child_process';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median, quantile } from './lib/cluster.mjs';
import { describeMachine } from '../tools/describe-machine.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';
import { mapValues, measureRest, summarizeLatency } from './lib/rest-latency.mjs';
import { tell } from './lib/workers-report.mjs';
import { readCpuUs, runPart, withWorkers } from './lib/workers.mjs';

const { rounds, jobs } = readOptions({ rounds: 5, jobs: 60 });
const slots = 2;
const parts = 200;
/** Number of items of a large part. They have 1 MB in total, which is the amount that the executor sends to a worker at a time. */
const chunk = 10_000;
const chunks = 10;
/** Minimum number of rounds. The measurement stops after `workersMsMax`, but never before this number of rounds. */
const roundsMin = 3;
const workersMsMax = 50_000;
const run = promisify(execFile);
const peer = join(import.meta.dirname, 'lib/pool_items.py');

const scripts = {
  python: { language: 'python', filename: 'job.py', text: 'def map(item):\n    return item\n' },
  javascript: { language: 'javascript', filename: 'job.mjs', text: 'export const map = (item) => item;\n' },
};

/** Returns an item of 100 bytes. pool_items.py uses the same items. */
function item(n) {
  const pad = 'x'.repeat(100 - '{"n": , "pad": ""}'.length - String(n).length);
  return `{"n": ${n}, "pad": "${pad}"}\n`;
}
const items = Array.from({ length: chunk }, (_, n) => item(n));
const large = { count: chunk, raw: Buffer.from(items.join('')) };
const small = { count: 1, raw: Buffer.from(items[0]) };

function check(results, { raw }) {
  const values = (bytes) =>
    bytes
      .toString()
      .trimEnd()
      .split('\n')
      .map((line) => JSON.stringify(JSON.parse(line)));
  const [given, expected] = [Buffer.concat(results), raw].map(values);
  if (given.length !== expected.length || given.some((line, n) => line !== expected[n]))
    throw new Error('wrong results');
}

async function timed(act) {
  const from = performance.now();
  await act();
  return performance.now() - from;
}

/** Measures parts that run in a worker which has already run a part. */
async function warm(the, script) {
  const worker = await the.startWorker(script);
  check(await runPart(worker, large), large);
  const each = [];
  for (let part = 0; part < parts; part += 1) each.push(await timed(() => runPart(worker, small)));
  const before = readCpuUs(worker);
  const wall = await timed(async () => {
    for (let part = 0; part < chunks; part += 1) await runPart(worker, large);
  });
  const itemCpuUs = (readCpuUs(worker) - before) / chunks / chunk;
  await the.end(worker);
  return { itemCpuUs, partMs: median(each), partP95Ms: quantile(each, 0.95), itemUs: (wall / chunks / chunk) * 1000 };
}

/**
 * Returns the time from the assignment of a job's first part to its result. A worker that is started but belongs to no job yet is fresh.
 * Before the measurement, other jobs take `taken` fresh workers.
 */
async function first(the, script, taken) {
  await the.waitUntilSteady(slots * 2);
  const others = await Promise.all(
    Array.from({ length: taken }, () =>
      the.pools.acquire({ language: script.language, job: the.name(), generation: 1 }),
    ),
  );
  let worker;
  const wallMs = await timed(async () => {
    worker = await the.startWorker(script);
    await runPart(worker, small);
  });
  await Promise.all([worker, ...others].map((each) => the.end(each)));
  return wallMs;
}

/**
 * Measures the workers of each language. Also measures Python's multiprocessing.Pool in each round, so that the load of the machine affects
 * all measurements equally.
 */
async function measureWorkers(the) {
  const raw = { sandbox: the.sandbox, warm: { python: [], javascript: [] }, pool: [], first: [] };
  for (const script of Object.values(scripts)) await the.end(await the.startWorker(script));
  for (let round = 0; round < rounds; round += 1) {
    if (round >= roundsMin && performance.now() > workersMsMax) break;
    for (const name of round % 2 === 0 ? ['python', 'javascript'] : ['javascript', 'python']) {
      raw.warm[name].push(await warm(the, scripts[name]));
    }
    const { stdout } = await run('/usr/bin/python3', [peer, parts, chunk, chunks].map(String));
    raw.pool.push(JSON.parse(stdout));
    const taken = {};
    for (const [name, script] of Object.entries(scripts)) {
      taken[name] = { freshMs: await first(the, script, 0), coldMs: await first(the, script, slots) };
    }
    raw.first.push(taken);
  }
  return raw;
}

const workers = await withWorkers({ slots }, measureWorkers);
const rest = await measureRest({ jobs, slots });

/**
 * Returns the lowest value of all rounds. It is reported in addition to the median, because other programs on the machine affect it the
 * least.
 */
const least = (list, pick) => Math.min(...list.map(pick));
const over = (list, pick) => median(list.map(pick));
const overRounds = (list) => ({
  partMs: over(list, ({ partMs }) => partMs),
  itemUs: over(list, ({ itemUs }) => itemUs),
});
const figures = {
  python: overRounds(workers.warm.python),
  javascript: overRounds(workers.warm.javascript),
  poolPlain: overRounds(workers.pool.map(({ plain }) => plain)),
  poolJson: overRounds(workers.pool.map(({ json }) => json)),
};
const best = mapValues(workers.warm, (list) => ({
  partMs: least(list, ({ partMs }) => partMs),
  itemUs: least(list, ({ itemUs }) => itemUs),
  itemCpuUs: over(list, ({ itemCpuUs }) => itemCpuUs),
}));
const ratio = (list, field, kind) => median(list.map((one, n) => one[field] / workers.pool[n][kind][field]));
const ratios = mapValues(workers.warm, (list) => ({
  partOfPoolJson: ratio(list, 'partMs', 'json'),
  itemOfPoolJson: ratio(list, 'itemUs', 'json'),
  itemOfPoolPlain: ratio(list, 'itemUs', 'plain'),
}));
const firsts = mapValues(workers.first[0], (_, name) => ({
  freshMs: over(workers.first, (one) => one[name].freshMs),
  coldMs: over(workers.first, (one) => one[name].coldMs),
}));
const latency = summarizeLatency(rest);
const bounds = [
  ['part, Python (ms)', figures.python.partMs, 1],
  ['part, JavaScript (ms)', figures.javascript.partMs, 1],
  ['item, Python (µs)', figures.python.itemUs, 3],
  ['first part, Python (ms)', firsts.python.freshMs, 50],
  ['first part, Python, no fresh worker (ms)', firsts.python.coldMs, 50],
  ['trivial job over REST, p50 (ms)', latency.apart.auto.p50, 12],
].map(([what, measured, bound]) => ({ what, measured, bound, kept: measured <= bound }));

const results = { figures, best, ratios, firsts, latency, bounds };
tell(results);

const parameters = { rounds: workers.pool.length, parts, chunk, chunks, sandbox: workers.sandbox };
await writeReport(getResultPath('workers.json'), {
  machine: { ...describeMachine(), load: loadavg()[0] },
  ...parameters,
  ...results,
  raw: { workers, rest },
});
if (bounds.some(({ kept }) => !kept)) process.exitCode = 1;
