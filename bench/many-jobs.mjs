// Compares a cluster that stores a million ended jobs, a week of a busy application, with one that stores a thousand.
// `node bench/many-jobs.mjs [--jobs 1000000] [--runs 5]` needs 3 GB of disk, and takes a minute for each run, because it waits for the
// retention. With the default number of jobs, it writes bench/results/many-jobs.json. It fails if a case takes more than twice as long.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { api } from '../libs/foundation/contracts/dist/index.js';
import { createClient, median, withCluster } from './lib/cluster.mjs';
import { addHistory, expireJobs, rareJobs } from './lib/job-history.mjs';
import { printRow } from './lib/node-peers.mjs';
import { measuredEnv, run } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const fullSize = 1_000_000;
const { jobs, runs } = readOptions({ jobs: fullSize, runs: 5 });
const ratioMax = 2;
/** The number of jobs that expire in each minute if a million end in a week. */
const expiredJobs = 100;
/** Requests without a cache are repeated within a run, because they take only milliseconds. */
const repeats = 9;
const code = { language: 'javascript', filename: 'job.mjs', text: 'export const map = (n) => n * 2;' };
const submission = { code, input: { range: [0, 3] } };

/** Fills a cluster. The jobs of `shop` are the history. `admin` has only a few old jobs, which a list must find among all others. */
async function prepareSide(admin, cluster, size) {
  const { token } = await admin.call(api.createToken, { user: 'shop' });
  const shop = createClient({ urls: cluster.urls, token }, undefined);
  const { job } = await shop.measureJob(submission);
  await addHistory(cluster.databaseUrl, job.id, size);
  return { admin, shop, cluster, size };
}

async function listWithCommand({ cluster }, ...options) {
  const env = { ...measuredEnv, DAS_URL: cluster.urls[0], DAS_TOKEN: cluster.token };
  const place = { cwd: cluster.home, signal: new AbortController().signal, env };
  const output = await run([join(import.meta.dirname, '../das'), 'jobs', '--json', ...options], place);
  assert.equal(JSON.parse(output).jobs.length, rareJobs);
}

async function listRows({ admin }, filter) {
  assert.equal((await admin.call(api.listJobRows, { ...filter, limit: rareJobs - 1 })).rows.length, rareJobs - 1);
}

/** Each case checks its reply. `isCached` cases run once, because the node would reply to a repetition from its cache. */
const cases = {
  submission: { ask: async ({ shop }) => assert.equal((await shop.measureJob(submission)).result, '0\n2\n4\n') },
  'das jobs --all': { isCached: true, ask: (side) => listWithCommand(side, '--all') },
  'das jobs of a quiet user': { isCached: true, ask: (side) => listWithCommand(side) },
  'das jobs --state failed': { isCached: true, ask: (side) => listWithCommand(side, '--all', '--state', 'failed') },
  'dashboard: newest jobs': { ask: (side) => listRows(side, {}) },
  'dashboard: failed jobs': { ask: (side) => listRows(side, { state: 'failed' }) },
  'dashboard: totals': {
    isCached: true,
    ask: async ({ admin }) => assert.equal((await admin.call(api.summarizeJobs, {})).counts.failed, rareJobs),
  },
  scrape: {
    isCached: true,
    ask: async ({ admin }) => assert.match(await (await admin.open(api.getMetrics, {})).text(), /^das_jobs_ended/m),
  },
};

async function measureCase({ ask, isCached = false }, side) {
  const times = [];
  for (let repeat = 0; repeat < (isCached ? 1 : repeats); repeat++) {
    const from = performance.now();
    await ask(side);
    times.push(performance.now() - from);
  }
  return median(times);
}

async function listRounds({ cluster }) {
  const lines = (await readFile(cluster.nodes[0].logFile, 'utf8')).split('\n');
  return lines.filter((line) => line.includes('deleted old jobs')).map((line) => JSON.parse(line));
}

/** Lets jobs expire, and returns the time that the node logs for its next round of the retention (ms). */
async function measureRetention(side) {
  const before = (await listRounds(side)).length;
  await expireJobs(side.cluster.databaseUrl, expiredJobs);
  for (let waited = 0; waited < 300; waited++) {
    const round = (await listRounds(side))[before];
    if (round?.jobs === expiredJobs) return round.durationMs;
    assert.equal(round, undefined);
    await setTimeout(1_000);
  }
  throw new Error('the retention has deleted no job for five minutes');
}

async function compare(sides) {
  const times = Object.fromEntries(['retention', ...Object.keys(cases)].map((name) => [name, []]));
  for (let count = 0; count < runs; count++) {
    times.retention.push(await Promise.all(sides.map(measureRetention)));
    // The side that comes first alternates, because it warms the caches of the machine.
    const order = count % 2 === 0 ? [0, 1] : [1, 0];
    for (const [name, one] of Object.entries(cases)) {
      const pair = [];
      for (const index of order) pair[index] = await measureCase(one, sides[index]);
      times[name].push(pair);
    }
  }
  return Object.entries(times).map(([name, pairs]) => summarizeCase(name, pairs));
}

function summarizeCase(name, pairs) {
  const [fewMs, manyMs] = [0, 1].map((index) => Number(median(pairs.map((pair) => pair[index])).toFixed(1)));
  const ratio = Number(median(pairs.map(([few, many]) => many / few)).toFixed(2));
  printRow(name.padEnd(26), [`${fewMs} ms`, `${manyMs} ms`, ratio.toFixed(2)]);
  return { name, fewMs, manyMs, ratio, pairsMs: pairs.map((pair) => pair.map(Math.round)) };
}

const withSide = (size, use) =>
  withCluster({ nodes: 1, slots: 2 }, async (admin, cluster) => use(await prepareSide(admin, cluster, size)));

const rows = await withSide(jobs, (many) =>
  withSide(1_000, (few) => {
    printRow(''.padEnd(26), ['1000 jobs', `${jobs} jobs`, 'ratio']);
    return compare([few, many]);
  }),
);
if (jobs === fullSize) await writeReport(getResultPath('many-jobs.json'), { jobs, runs, rows });
for (const { name } of rows.filter(({ ratio }) => ratio > ratioMax)) {
  console.error(`the case "${name}" takes more than ${ratioMax} times as long with ${jobs} jobs`);
  process.exitCode = 1;
}
