// Measures the web page of a cluster with 100,000 jobs, one of which has 1,000,000 parts. Then measures a job alternately with and without
// twenty open pages. Finally keeps the page of a running job open for ten minutes.
// `node bench/page.mjs [--jobs 100000] [--parts 1000000] [--runs 3] [--minutes 10]` writes the figures to bench/results/page.json.
// `--minutes 0` omits the open page. `--jobs 0` measures only the open page, and writes bench/results/page-open.json.
// Exit code 1 if a figure exceeds its limit. Needs Chromium and two cores: the cluster uses the first core, and the browser the others.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import process from 'node:process';
import { setTimeout as pause } from 'node:timers/promises';
import pg from 'pg';
import { startSession } from '../e2e/src/support/page-pictures.mjs';
import { api } from '../libs/contracts/dist/index.js';
import { launchBrowser } from './lib/browser.mjs';
import { median, spin, withCluster } from './lib/cluster.mjs';
import { addParts, copyJob } from './lib/fill-store.mjs';
import { measureOpenPage } from './lib/open-page.mjs';
import { measureFirstPage, measureList, measureLostNode, measureMoves } from './lib/page-views.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';

const { jobs, parts, runs, minutes } = readOptions({ jobs: 100_000, parts: 1_000_000, runs: 3, minutes: 10 });
/** Number of copies of a small job. The other two jobs in the store are the original of these copies, and the job with many parts. */
const copies = jobs - 2;
const openPages = 20;
/** Time after which an opened page has loaded (ms). */
const loadingMs = 8_000;
/** Time for which V8 compiles the code that open pages use often (ms). This compilation takes CPU time from the scripts, but only once. */
const compilingMs = 120_000;
/** Time for which the pace of a job is measured (ms). */
const paceMs = 20_000;
/** Number of measurements of the pace for each run of the others. The pace differs by some percent, even if nothing has changed. */
const pacesPerRun = 3;
const small = { code: { text: spin(0) }, input: { range: [0, 1] } };
const figures = [];

/** Prints the median of the field `key` of all runs, and adds it to the figures. `most`: the maximum accepted value. */
function record(name, unit, measured, key, most = Infinity) {
  const raw = measured.map((run) => run[key]);
  const value = median(raw);
  figures.push({ name, unit, value, ...(most < Infinity && { most }), raw });
  const limit = most < Infinity ? `(at most ${most})` : '';
  console.log(
    name.padEnd(52),
    value.toFixed(unit === '' ? 3 : 0).padStart(6),
    unit,
    limit,
    value > most ? 'MISSED' : '',
  );
}

/** Calls `act` several times, one after the other, and returns the results. */
async function repeat(act, times = runs) {
  const results = [];
  for (let run = 0; run < times; run += 1) results.push(await act(run));
  return results;
}

/** Fills the store. Returns the job with many parts. */
async function fill(das, cluster) {
  const db = new pg.Client({ connectionString: cluster.databaseUrl });
  await db.connect();
  try {
    await copyJob(db, (await das.measureJob(small)).job.id, copies);
    const { id } = (await das.measureJob(small)).job;
    await addParts(db, id, parts);
    return await das.call(api.getJob, { job: id });
  } finally {
    await db.end();
  }
}

async function measureViews(open, job) {
  const measure = async (view) => {
    const page = await open();
    const measured = await view(page);
    await page.context().close();
    return measured;
  };
  const first = await repeat(() => measure(measureFirstPage));
  record('first page: size', 'kB', first, 'kB', 350);
  record('first page: first paint', 'ms', first, 'paintMs', 1_000);
  const lists = await repeat(() => measure((page) => measureList(page, 10, `copy ${copies}`)));
  record(`${jobs} jobs: first rows after the click`, 'ms', lists, 'firstMs', 300);
  record('rows in memory after ten pages', 'rows', lists, 'rows', 2_000);
  record('rows drawn at the same time', 'rows', lists, 'drawn', 80);
  record('search that finds the oldest job', 'ms', lists, 'searchMs');
  const moves = await repeat(() => measure((page) => measureMoves(page, job.id)));
  record('timeline of 20,000 parts: longest task of a move', 'ms', moves, 'taskMs', 50);
}

/**
 * Measures how long the node needs to return the timeline of a job. Each request asks for a slightly different period, because the node
 * would return the same period from its cache.
 */
async function measureTimeline(das, { id, createdAt, wallMs }) {
  const start = Date.parse(createdAt);
  for (const share of [1, 0.1, 0.001]) {
    const reads = await repeat(async (run) => {
      const from = performance.now();
      const response = await das.open(api.getTimeline, { job: id, from: start + run, to: start + share * wallMs });
      const text = await response.text();
      const ms = performance.now() - from;
      const { done, failed } = JSON.parse(text).counts;
      if (done + failed !== parts) throw new Error(`${done + failed} parts are counted instead of ${parts}`);
      return { ms, kB: text.length / 1_000 };
    });
    record(`${parts} parts: timeline of ${100 * share} % of the time`, 'ms', reads, 'ms', 2_000);
    record('its size', 'kB', reads, 'kB', 2_000);
  }
}

/** Returns for how long a virtual machine had to wait until the hypervisor ran its first core (ms since the start of the machine). */
const readStolenMs = () => 10 * Number(/^cpu0 (?:\d+ ){7}(\d+)/m.exec(readFileSync('/proc/stat', 'utf8'))?.[1]);

/**
 * Measures the pace of one long job, alternately with and without open pages. Half of the pages show the job, and the others show the
 * cluster. Each item needs 10 ms of CPU time, and its result is the time at which it ended (s since 1970).
 */
async function measureOpenPages(das, open) {
  const pages = await Promise.all(Array.from({ length: openPages }, open));
  const show = (toPath) => Promise.all(pages.map((page, i) => page.goto(toPath(i))));
  const items = Math.ceil((compilingMs + (2 * runs * pacesPerRun + 1) * (loadingMs + paceMs)) * 0.1);
  const upload = { code: { text: spin(10, 'time.time()') }, input: { range: [0, items] } };
  const { id } = await das.call(api.submitJob, {}, { upload });
  const showNothing = () => show(() => 'about:blank');
  const showWork = () => show((i) => (i % 2 === 0 ? '/' : `/#/jobs/${id}`));
  const measure = async (showPages) => {
    await showPages();
    await pause(loadingMs);
    const [from, stolenMs] = [Date.now(), readStolenMs()];
    await pause(paceMs);
    return { from, ms: paceMs - readStolenMs() + stolenMs };
  };
  const readPair = async () => ({
    alone: await measure(showNothing),
    watched: await measure(showWork),
  });
  await showWork();
  await pause(compilingMs);
  const starts = await repeat(readPair, runs * pacesPerRun);
  await showNothing();
  // The stream ends when the job has ended.
  const text = await (await das.open(api.followResults, { job: id })).text();
  const times = text
    .trim()
    .split('\n')
    .map((seconds) => 1_000 * Number(seconds));
  const toPace = ({ from, ms }) => ms / times.filter((at) => at > from && at <= from + paceMs).length;
  const pairs = starts.map((start) => ({ alone: toPace(start.alone), watched: toPace(start.watched) }));
  record('an item without open pages', 'ms', pairs, 'alone');
  record(`an item with ${openPages} open pages`, 'ms', pairs, 'watched');
  const ratios = pairs.map(({ alone, watched }) => ({ ratio: watched / alone }));
  record('ratio', '', ratios, 'ratio', 1.02);
}

/** Keeps a page open. It shows a job that prints 100 lines per second. */
async function measureMinutes(das, url, open) {
  const measured = [await measureOpenPage(das, url, open, minutes)];
  record(`heap after ${minutes} minutes`, 'MB', measured, 'heapMB');
  record('its growth after the first minute', 'MB', measured, 'grownMB', 30);
  record('CPU time of the longest task', 'ms', measured, 'taskMs', 100);
  record('lines in the page', '', measured, 'lines');
  record('missing lines after three interruptions', '', measured, 'missing', 0);
}

/** Limits this process, and the processes that it starts from now on, to some cores. */
const useCores = (cores) => execFileSync('taskset', ['-acp', cores, String(process.pid)], { stdio: 'ignore' });

useCores('0');
await withCluster({ nodes: 3, slots: 1 }, async (das, cluster) => {
  useCores(`1-${cpus().length - 1}`);
  const browser = await launchBrowser();
  const open = async (baseURL = cluster.urls[0]) => {
    const context = await browser.newContext({ baseURL, viewport: { width: 1_440, height: 900 } });
    await startSession(context, cluster.token);
    return context.newPage();
  };
  try {
    if (jobs > 0) {
      const job = await fill(das, cluster);
      await measureViews(open, job);
      await measureTimeline(das, job);
      await measureOpenPages(das, open);
    }
    if (minutes > 0) await measureMinutes(das, cluster.urls[0], open);
    const lost = await measureLostNode(await open(), cluster.getNode('node-3'));
    record('time until the page shows a lost node', 'ms', [lost], 'noticeMs', 5_000);
  } finally {
    await browser.close();
  }
});

await writeReport(getResultPath(jobs > 0 ? 'page.json' : 'page-open.json'), { jobs, parts, runs, minutes, figures });
process.exitCode = figures.some(({ value, most }) => value > most) ? 1 : 0;
