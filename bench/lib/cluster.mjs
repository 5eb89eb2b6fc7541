// Starts a cluster for one measurement. Removes all of its processes and files afterwards, even after Ctrl-C.
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Agent } from 'undici';
import { NodeClient } from '../../libs/clients/api-client/dist/index.js';
import { api } from '../../libs/foundation/contracts/dist/index.js';
import { readHomeCa } from '../../libs/launcher/cluster-home/dist/index.js';
import { startClusterOnTestBus } from '../../libs/testing/dist/test-bus.js';

/**
 * @typedef {import('../../libs/launcher/supervisor/dist/index.js').Cluster} Cluster
 * @typedef {import('../../libs/launcher/supervisor/dist/index.js').ClusterOptions} ClusterOptions
 */

/**
 * Starts a cluster with `nodes` nodes, calls `use` with a REST client and the cluster, and then stops the cluster. With
 * `DAS_TEST_BUS=mqtt`, the cluster uses mosquitto instead of NATS.
 * @template T
 * @param {{ nodes: number, slots: number } & Partial<Pick<ClusterOptions, 'program' | 'nodeEnv' | 'env' | 'split'>>} options
 * @param {(das: ReturnType<typeof createClient>, cluster: Cluster) => Promise<T>} use
 */
export async function withCluster({ nodes, slots, program, nodeEnv, env = {}, split = false }, use) {
  return withFolder(async (home, signal) => {
    const cluster = await startClusterOnTestBus({
      home,
      nodes: Array.from({ length: nodes }, (_, index) => `node-${index + 1}`),
      revive: false,
      split,
      signal,
      // The same program as `das up`.
      env: {
        DAS_NODE_PROGRAM: join(import.meta.dirname, '../../dist/node.js'),
        ...process.env,
        DAS_SLOTS: String(slots),
        DAS_INITIAL_CONFIG: `sandbox=on ${process.env.DAS_INITIAL_CONFIG ?? ''}`,
        ...env,
      },
      ...(program === undefined ? {} : { program }),
      ...(nodeEnv === undefined ? {} : { nodeEnv }),
    });
    try {
      return await Promise.race([use(createClient(cluster, await readHomeCa(home)), cluster), rejectOnAbort(signal)]);
    } finally {
      await cluster.stop();
    }
  });
}

/**
 * Calls `use` with a temporary folder, and with a signal that Ctrl-C aborts. Removes the folder afterwards.
 * @template T
 * @param {(home: string, signal: AbortSignal) => Promise<T>} use
 */
export async function withFolder(use) {
  const home = await mkdtemp(join(tmpdir(), 'das-bench-'));
  const interrupted = new AbortController();
  const interrupt = () => interrupted.abort();
  process.once('SIGINT', interrupt);
  process.once('SIGTERM', interrupt);
  try {
    return await use(home, interrupted.signal);
  } finally {
    process.off('SIGINT', interrupt);
    process.off('SIGTERM', interrupt);
    await rm(home, { recursive: true, force: true });
  }
}

/** @returns {Promise<never>} */
export async function rejectOnAbort(signal) {
  if (!signal.aborted) await once(signal, 'abort');
  throw new Error('interrupted');
}

/** One request waits this long for a job. `fetch` would end it after 300 s. */
const wait = '240s';

/**
 * Returns a client that sends REST requests to the first node.
 * @param {Pick<Cluster, 'urls' | 'token'>} cluster
 * @param {string | undefined} ca
 */
export function createClient(cluster, ca) {
  const trust = /** @type {object} */ ({ dispatcher: new Agent({ connect: { ca } }) });
  const headers = { authorization: `Bearer ${cluster.token}` };
  const client = new NodeClient(cluster.urls[0], headers, (url, init) => fetch(url, { ...init, ...trust }));
  /** Returns the view of a job after its end. */
  async function waitForJob(job) {
    await (await client.open(api.followEvents, { job })).text();
    return client.call(api.getJob, { job });
  }
  return Object.assign(client, {
    waitForJob,
    /** Runs a job. Returns its result and the wall time from the submission to the last byte of the result (ms). */
    async measureJob(submission) {
      const from = performance.now();
      let job = await client.call(api.submitJob, { wait }, { upload: submission });
      if (job.finishedAt === undefined) job = await waitForJob(job.id);
      if (job.state !== 'succeeded') throw new Error(`job ${job.state}: ${JSON.stringify(job.failure)}`);
      const result = await (await client.open(api.getResults, { job: job.id })).text();
      return { job, result, wallMs: performance.now() - from };
    },
  });
}

export const median = (values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)];
