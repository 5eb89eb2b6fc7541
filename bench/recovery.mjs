// Measures how long a new leader needs to load its state from the store. Uses a real Postgres, NATS, results-store and leader. Removes all
// processes and files afterwards.
// `node bench/recovery.mjs [--parts 100000] [--runs 5]` writes the figures to bench/results/recovery.json.
import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { service as store } from '../apps/results-store/dist/index.js';
import { SchedulerShell } from '../apps/job-splitter/dist/leader/scheduler-shell.js';
import { MetricsService } from '../apps/job-splitter/dist/shared/metrics.service.js';
import {
  cancelJob,
  claimTerm,
  createJob,
  jobDefaults,
  loadParts,
  savePlan,
} from '../libs/foundation/contracts/dist/index.js';
import { defaultAssignerConfig } from '../libs/jobs/scheduler/dist/index.js';
import { formatPartId } from '../libs/foundation/contracts/dist/index.js';
import { parseJobId, parseNodeId } from '../libs/foundation/kernel/dist/index.js';
import { TypedServiceBus, connectNats } from '../libs/foundation/messaging/dist/index.js';
import { MemoryEventLog } from '../libs/foundation/messaging/dist/testing/index.js';
import { SystemClock, createId, startService } from '../libs/foundation/platform/dist/index.js';
import { ServerReaper, startNatsServer, startPostgres } from '../libs/launcher/embedded-servers/dist/index.js';
import { median } from './lib/cluster.mjs';
import { describeMachine } from '../tools/describe-machine.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';

const { parts, runs } = readOptions({ parts: 100_000, runs: 5 });
/** The measured cases. `jobs`: the number of jobs to which the parts belong; `state`: whether the parts are assigned to nodes. */
const cases = [1, 100].flatMap((jobs) => ['pending', 'assigned'].map((state) => ({ jobs, state })));
/** Maximum number of parts and attempts in one `savePlan` request. */
const saveMax = 10_000;
const node = parseNodeId('node-1');
const codeText = 'def map(item): return item\n';
const clock = new SystemClock();
const cleanUp = [];
process.stdout.on('error', () => void clean().then(() => process.exit(1)));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void clean().then(() => process.exit(130)));

/**
 * A promise that resolves at the end of the cleanup. Undefined until the cleanup starts. The cleanup runs only once, even if `clean` is
 * called several times.
 */
let cleaning;
const clean = () => (cleaning ??= cleanInOrder());
async function cleanInOrder() {
  for (const step of cleanUp.splice(0).reverse()) await step();
}

/** Starts NATS, Postgres and the results-store, and returns a bus for requests. */
async function start() {
  const home = await mkdtemp(join(tmpdir(), 'das-recovery-'));
  cleanUp.push(() => rm(home, { recursive: true, force: true }));
  const nats = await startNatsServer({ dir: join(home, 'nats') });
  cleanUp.push(() => nats.stop());
  const postgres = await startPostgres({ dir: join(home, 'postgres') });
  cleanUp.push(() => postgres.stop());
  // The reaper stops the servers if this program is killed.
  const serverReaper = new ServerReaper();
  serverReaper.watch([
    { pid: nats.pid ?? 0, signal: 'TERM' },
    { pid: postgres.pid, signal: 'INT' },
  ]);
  cleanUp.push(() => serverReaper.dismiss());
  const env = { DAS_NODE: node, DAS_NATS_URL: nats.url, DAS_NATS_TOKEN: nats.token, DAS_LOG_LEVEL: 'error' };
  const running = await startService(store, { ...env, DAS_DATABASE_URL: postgres.url });
  cleanUp.push(() => running.close());
  const connection = await connectNats({ url: nats.url, token: nats.token, name: 'bench' });
  cleanUp.push(() => connection.close());
  const bus = new TypedServiceBus(connection, { node, service: 'job-splitter' }, clock, createId);
  cleanUp.push(() => bus.close());
  return bus;
}

/**
 * @param {import('@das/kernel').JobId} job
 * @param {number} items
 * @returns {import('@das/contracts').RequestOf<typeof createJob>['spec']}
 */
function specOf(job, items) {
  const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
  const code = createHash('sha256').update(codeText).digest('hex');
  return {
    job,
    name: job,
    language: 'python',
    filename: 'job.py',
    code,
    functions,
    contact: node,
    input: { kind: 'range', from: 0, to: items },
    params: {},
    options: jobDefaults,
  };
}

/**
 * Creates jobs with open parts of 10 items each, in the same way as a leader.
 * @param {TypedServiceBus} bus
 * @param {{ jobs: number, state: string }} measured
 * @param {() => import('@das/contracts').LeaderRef} nextLeaderRef
 * @param {string} name
 */
async function fill(bus, { jobs, state }, nextLeaderRef, name) {
  const each = parts / jobs;
  for (let no = 0; no < jobs; no += 1) {
    const job = parseJobId(`${name}-${no}`);
    await bus.request(createJob, { spec: specOf(job, each * 10), codeText, items: each * 10 });
    for (let from = 0; from < each; from += saveMax / 2) {
      const some = Array.from({ length: Math.min(saveMax / 2, each - from) }, (_, i) => (from + i) * 10);
      /** @type {import('@das/contracts').NewPart[]} */
      const named = some.map((at) => ({
        job,
        generation: 1,
        part: formatPartId('map', at, at + 10, 0),
        kind: 'map',
        from: at,
        to: at + 10,
        tries: 0,
      }));
      const attempts = named.map(({ part }, i) => ({
        job,
        generation: 1,
        part,
        attempt: 1,
        node: parseNodeId(`node-${(i % 5) + 1}`),
      }));
      await bus.request(savePlan, {
        leaderRef: nextLeaderRef(),
        parts: named,
        cuts: [{ job, generation: 1, cut: some.at(-1) + 10 }],
        ended: [],
        attempts: state === 'assigned' ? attempts : [],
      });
    }
  }
}

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');
const heap = () => (collect(), process.memoryUsage().heapUsed);

/**
 * Starts a new leader. Measures the time from its first request until it has read every open part.
 * @param {TypedServiceBus} bus
 * @param {number} term
 */
async function recover(bus, term) {
  const received = { calls: 0, parts: 0 };
  const { promise: known, resolve: done } = Promise.withResolvers();
  /** @type {TypedServiceBus['request']} */
  const request = async (operation, body, options) => {
    const answer = await bus.request(operation, body, options);
    received.calls += 1;
    if (operation.name === loadParts.name)
      received.parts += /** @type {{ parts: unknown[] }} */ (answer.body).parts.length;
    // `setImmediate` lets the leader process this reply before the measurement ends.
    if (received.parts >= parts) setImmediate(done);
    return answer;
  };
  /** @type {TypedServiceBus} */
  const counting = Object.assign(Object.create(bus), { request });
  const log = { debug() {}, info() {}, warn: console.warn, error: console.error };
  const metrics = new MetricsService();
  const context = { bus: counting, clock, node, log, events: new MemoryEventLog(), metrics, extension: undefined };
  const before = heap();
  const scheduler = new SchedulerShell(context, term, defaultAssignerConfig, Infinity, () => undefined);
  const from = performance.now();
  const cpu = process.cpuUsage();
  scheduler.handle({ kind: 'poll' });
  await known;
  const ms = performance.now() - from;
  const { user, system } = process.cpuUsage(cpu);
  const heapBytes = heap() - before;
  scheduler.handle({ kind: 'closed' });
  if (received.parts !== parts) throw new Error(`${received.parts} parts were read instead of ${parts}`);
  return { ms, cpuMs: (user + system) / 1000, calls: received.calls, heapBytes };
}

const report = { parts, runs, cases: [] };
try {
  const bus = await start();
  let term = 0;
  for (const [no, one] of cases.entries()) {
    ({ term } = (await bus.request(claimTerm, { node, above: term })).body);
    let writeSeq = 0;
    await fill(bus, one, () => ({ term, leader: node, writeSeq: writeSeq++ }), `case${no}`);
    const rounds = [];
    for (let run = 0; run < runs; run += 1) rounds.push(await recover(bus, term));
    for (let job = 0; job < one.jobs; job += 1)
      await bus.request(cancelJob, { job: parseJobId(`case${no}-${job}`), reason: 'measured' });
    const row = {
      ...one,
      ms: median(rounds.map(({ ms }) => ms)),
      worstMs: Math.max(...rounds.map(({ ms }) => ms)),
      cpuMs: median(rounds.map(({ cpuMs }) => cpuMs)),
      calls: rounds[0].calls,
      // Only the first run is used, because later runs start while memory of the previous run is still in use.
      heapBytesPerPart: Math.round(rounds[0].heapBytes / parts),
      rawMs: rounds.map(({ ms }) => Math.round(ms)),
    };
    report.cases.push(row);
    console.log(
      `${parts} parts ${one.state} in ${one.jobs} job(s): ${row.ms.toFixed(0)} ms (worst ${row.worstMs.toFixed(0)}), ` +
        `CPU ${row.cpuMs.toFixed(0)} ms, ${row.calls} requests, ${row.heapBytesPerPart} heap bytes per part`,
    );
  }
} finally {
  await clean();
}
console.log(describeMachine());
await writeReport(getResultPath('recovery.json'), report);
