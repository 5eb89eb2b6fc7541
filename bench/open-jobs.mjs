// Measures how much CPU time the leader's scheduler needs for each finished part. Measures alternately with few and with many open jobs,
// and compares the times.
// `node bench/open-jobs.mjs [--rounds 9] [--parts 4000] [--jobs 10000]`
// Writes the figures to bench/results/open-jobs.json. Exits with code 1 if a part takes more than 1.5 times as long with many open jobs as
// with few.
import process from 'node:process';
import { parseJobId, parseNodeId } from '@das/kernel';
import { defaultAssignerConfig, createScheduler, stepScheduler } from '@das/scheduler';
import { median } from './lib/cluster.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';

const { rounds, parts, jobs: many } = readOptions({ rounds: 9, parts: 4_000, jobs: 10_000 });
const few = 100;
const ratioMax = 1.5;
const node = parseNodeId('node-1');
const slots = 64;
const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };

/** @type {(id: import('@das/kernel').JobId, items: number) => import('@das/contracts').JobRecord} */
const record = (id, items) => ({
  spec: {
    job: id,
    name: id,
    language: 'python',
    filename: 'job.py',
    code: '0'.repeat(64),
    functions,
    params: {},
    input: { kind: 'range', from: 0, to: items },
    contact: node,
    options: { retries: 2, tolerate: 0, itemsPerPart: 1, priority: 100, buckets: 1 },
  },
  state: 'running',
  generation: 1,
  sealed: true,
  items,
  cut: 0,
  createdAt: 0,
});

/**
 * Creates a scheduler with open jobs and one busy node. The store and the node are simulated, and accept every request immediately. Returns
 * a function that finishes one part.
 */
function startScheduler(jobs) {
  const state = createScheduler(1, node, defaultAssignerConfig, Number.POSITIVE_INFINITY, 0);
  const running = [];
  /** @param {import('@das/scheduler').SchedulerEvent} event */
  const handle = (event) => {
    for (const effect of stepScheduler(state, event, 0)) {
      if (effect.kind === 'save')
        handle({
          kind: 'saved',
          writeSeq: effect.request.leaderRef.writeSeq,
          reply: { outcome: 'saved', term: 1, stale: [] },
        });
      if (effect.kind === 'send') running.push(...effect.request.assignments);
    }
  };
  for (let i = 0; i < jobs; i += 1) handle({ kind: 'jobCreated', record: record(parseJobId(`job-${i}`), 1_000_000) });
  const heartbeat = { node, epoch: 'e', slots, draining: false, attempts: [], rssBytes: 0, workers: slots };
  handle({ kind: 'heartbeat', heartbeat });
  return () => {
    const { job, generation, part, attempt } = running.shift();
    handle({
      kind: 'attemptFinished',
      finished: {
        attempt: { job, generation, part, attempt },
        kind: 'map',
        node,
        outcome: 'committed',
        items: 1,
        busyMs: 1_000,
        children: [],
        failed: [],
      },
    });
  };
}

/** Finishes `parts` parts. Returns the average CPU time for one part (µs). */
function measure(finishPart) {
  const before = process.cpuUsage();
  for (let i = 0; i < parts; i += 1) finishPart();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / parts;
}

const finish = { few: startScheduler(few), many: startScheduler(many) };
for (const finishPart of Object.values(finish)) measure(finishPart);
const figures = { few: [], many: [] };
for (let round = 0; round < rounds; round += 1)
  for (const kind of round % 2 === 0 ? ['few', 'many'] : ['many', 'few']) figures[kind].push(measure(finish[kind]));
const [fewUs, manyUs] = [median(figures.few), median(figures.many)];
const ratio = manyUs / fewUs;
console.log(`${few} open jobs: ${fewUs.toFixed(1)} µs of CPU time for each finished part`);
console.log(`${many} open jobs: ${manyUs.toFixed(1)} µs, ${ratio.toFixed(2)} times as much (at most ${ratioMax})`);

const jobs = { few, many };
await writeReport(getResultPath('open-jobs.json'), {
  rounds,
  parts,
  jobs,
  usPerPart: { few: fewUs, many: manyUs },
  ratio,
  raw: figures,
});
process.exitCode = ratio <= ratioMax ? 0 : 1;
