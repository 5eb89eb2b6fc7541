// Shared helpers of the benchmarks with many one-item jobs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { withFolder } from './cluster.mjs';
import { prepareFolder } from './node-peers.mjs';

/** @typedef {import('../../sdk/typescript/dist/index.js').Pool<typeof import('../node-jobs/task.mjs')>} Pool */

/**
 * Installs the client, and calls `use` with a function that opens pools through the node with this address.
 * @template T
 * @param {{ url: string, token: string }} node
 * @param {(open: (name: string, options?: object) => Pool) => Promise<T>} use
 */
export async function withPools(node, use) {
  return withFolder(async (cwd, signal) => {
    await prepareFolder('node-jobs', [], { cwd, signal });
    const file = join(cwd, 'task.mjs');
    const { connect } = createRequire(file)('@das-node/client');
    const das = await connect({ ...node, discover: false });
    const common = { sandbox: true, network: true, env: [], itemsPerSlot: 50 };
    return use((name, options) => das.pool(file, { ...common, name, ...options })).finally(() => das.close());
  });
}

/**
 * Runs a job with one empty item, and checks its result.
 * @param {Pool} pool
 * @param {number} n
 * @param {object} [options]
 */
export async function runJob(pool, n, options) {
  const job = await pool.submit('work', [{ n, ms: 0 }], options);
  assert.deepEqual(await Array.fromAsync(job.results()), [n + 1]);
}

/**
 * Calls `act` with the numbers below `count`, for this many callers at once.
 * @param {number} callers
 * @param {number} count
 * @param {(n: number) => Promise<unknown>} act
 */
export async function callAll(callers, count, act) {
  let next = 0;
  const call = async () => {
    while (next < count) await act(next++);
  };
  await Promise.all(Array.from({ length: callers }, call));
}

/** @param {() => Promise<unknown>} act */
export async function measureMs(act) {
  const from = performance.now();
  await act();
  return Math.round(performance.now() - from);
}

/** @param {number | undefined} pid */
export const readMemoryMiB = (pid) =>
  Math.round(Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);
