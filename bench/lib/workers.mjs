// Starts the workers of a node without its services. Opens the pools, the sandbox and the reaper in the same way as the executor. Removes
// all processes and files afterwards, even after Ctrl-C.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { executorConfig } from '../../apps/executor/dist/config.js';
import { readNodeLimits } from '../../apps/executor/dist/node-limits.js';
import { ScriptWorkers } from '../../apps/executor/dist/script-workers.js';
import { combineLimits } from '../../libs/workers/dist/index.js';
import { parseJobId, parseNodeId } from '../../libs/kernel/dist/index.js';
import { SystemClock, createId } from '../../libs/platform/dist/index.js';
import { rejectOnAbort, withFolder } from './cluster.mjs';

/** @typedef {Awaited<ReturnType<ScriptWorkers['pools']['acquire']>>} Worker */

const readyMsMax = 20_000;
/** If the number of workers does not change for this time, the pools have finished starting and stopping workers (ms). */
const steadyMs = 1_200;

/** Opens the pools, calls `use` with them, and then stops all workers. */
export async function withWorkers({ slots }, use) {
  return withFolder(async (home, signal) => {
    const config = executorConfig.parse({ DAS_SLOTS: String(slots), DAS_HOME: home });
    const log = { debug: () => undefined, info: () => undefined, warn: console.warn, error: console.error };
    const context = { clock: new SystemClock(), env: process.env, createId, log, node: parseNodeId('bench') };
    const workers = await ScriptWorkers.open(context, config, join(home, 'scratch'));
    try {
      const jobs = new Jobs(workers, combineLimits({}, readNodeLimits(config, home)));
      return await Promise.race([use(jobs), rejectOnAbort(signal)]);
    } finally {
      await workers.close();
    }
  });
}

/** Starts workers for jobs in the same way as the executor. */
class Jobs {
  #count = 0;

  /**
   * @param {ScriptWorkers} workers
   * @param {import('@das/workers').EffectiveLimits} bounds
   */
  constructor(workers, bounds) {
    this.sandbox = workers.sandbox.layer;
    this.pools = workers.pools;
    this.bounds = bounds;
  }

  name() {
    return parseJobId(`job-${(this.#count += 1)}`);
  }

  /** Returns a worker that has loaded the script. */
  async startWorker({ language, filename, text }, job = this.name()) {
    const worker = await this.pools.acquire({ language, job, generation: 1 });
    await worker.limit(this.bounds);
    const script = { job, node: 'bench', language, filename, text, params: {}, limits: this.bounds };
    const failure = await worker.runtime.load(script);
    if (failure !== undefined) throw new Error(failure.message);
    worker.loaded = true;
    return worker;
  }

  /**
   * Kills a worker. Resolves when all its processes have exited.
   * @param {Worker} worker
   */
  async end(worker) {
    worker.kill();
    await worker.gone;
  }

  /** Resolves when `size` idle workers have been ready for {@link steadyMs}. */
  async waitUntilSteady(size) {
    const until = performance.now() + readyMsMax;
    for (let since = performance.now(); performance.now() - since < steadyMs; await pause(20)) {
      if (this.pools.size !== size) since = performance.now();
      if (performance.now() > until) throw new Error(`${this.pools.size} workers instead of ${size} are ready`);
    }
  }
}

const readChildren = (pid) =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

/**
 * Returns the CPU time that a worker and this process have used so far (µs, Linux). Unlike wall time, it does not depend on the load of the
 * machine.
 * @param {Worker} worker
 */
export function readCpuUs(worker) {
  const { pid } = worker.process;
  // In a sandbox, `pid` is the process ID of the sandbox init, and the worker is its child process.
  const used = [pid, ...readChildren(pid)].map((each) =>
    Number(readFileSync(`/proc/${each}/schedstat`, 'utf8').split(' ')[0]),
  );
  const { user, system } = process.cpuUsage();
  return used.reduce((sum, ns) => sum + ns, 0) / 1000 + user + system;
}

/**
 * Runs one part whose items are in memory, and resolves with its results.
 * @param {Worker} worker
 * @param {{ count: number, raw: Uint8Array }} items
 * @throws Error if there are more or fewer results than items.
 */
export async function runPart(worker, { count, raw }) {
  let page = { count, source: 0, raw };
  const takePage = async () => {
    const given = page;
    page = undefined;
    return given;
  };
  const results = [];
  let received = 0;
  const refuse = () => {
    throw new Error('the script yields only results');
  };
  /** @type {import('@das/workers').WorkSink} */
  const sink = {
    addResults: (items, lines) => {
      received += items;
      results.push(lines);
    },
    addFailure: (item, failure) => {
      throw new Error(`item ${item}: ${failure.message}`);
    },
    addPairs: refuse,
    addLines: refuse,
    addBlock: refuse,
    lock: refuse,
    waitForStart: refuse,
    addOutput: refuse,
    addSuccess: refuse,
    addBytes: refuse,
    requestObject: refuse,
  };
  const range = { from: 0, to: count };
  /** @type {import('@das/workers').Work} */
  const work = { part: `map:0-${count}`, attempt: 1, kind: 'map', range, buckets: 0, items: { pages: takePage } };
  const end = await worker.runtime.run(work, sink);
  if (end.kind !== 'ended' || received !== count)
    throw new Error(`${received} of ${count} results: ${JSON.stringify(end)}`);
  return results;
}
