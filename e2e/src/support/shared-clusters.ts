import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { api, isJobEnded, jobStateSchema } from '@das/contracts';
import { afterFile, afterLastFile } from '@das/testing/run';
import { explainByLogs } from './explain.js';
import { type TestCluster, type TestClusterOptions, testCluster } from './test-cluster.js';
import { until } from './until.js';

/**
 * The clusters that files share, because a start costs more than most files. They contain the ended jobs of earlier files.
 * Write `clusterForTests(shared.twoNodes)` literally: the runner groups the files by this text.
 */
export const shared = {
  twoNodes: { nodes: 2 },
  threeNodes: { nodes: 3 },
  sandbox: { nodes: 2, sandbox: true },
  scriptFolders: { nodes: 3, hasScriptFolder: true },
} as const satisfies Record<string, TestClusterOptions>;

/** A shared cluster that is not healthy after this time is replaced (ms). */
const restoreWithinMs = 30_000;

const pool = new Map<TestClusterOptions, TestCluster>();
/** The entries of the pool that the current file uses. */
const borrowed = new Set<TestClusterOptions>();

/** Returns a shared cluster for the rest of the current file. Stops the idle ones, because the runner does not return to them. */
export async function borrowCluster(options: TestClusterOptions): Promise<TestCluster> {
  const found = pool.get(options);
  if (found && borrowed.has(options)) return found;
  for (const other of pool.keys()) if (other !== options && !borrowed.has(other)) await discard(other);
  const running = found ?? (await testCluster(options));
  if (found) explainByLogs(found.cluster);
  else afterLastFile(() => discard(options));
  pool.set(options, running);
  borrowed.add(options);
  afterFile(() => returnCluster(options));
  return running;
}

/** Restores a borrowed cluster for the next file, or stops it if that fails. Happens by itself after each file. */
async function returnCluster(options: TestClusterOptions): Promise<void> {
  const running = pool.get(options);
  if (running && borrowed.delete(options) && !(await tryToRestore(running, restoreWithinMs))) await discard(options);
}

async function discard(options: TestClusterOptions): Promise<void> {
  await pool.get(options)?.stop();
  pool.delete(options);
}

/** A request to a suspended node never ends, so the time limit covers all steps. */
async function tryToRestore(running: TestCluster, withinMs: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<false>((resolve) => (timer = setTimeout(resolve, withinMs, false)));
  const restored = restoreCluster(running, withinMs).then(() => true);
  return Promise.race([restored.catch(() => false), timeout]).finally(() => clearTimeout(timer));
}

/** Restarts killed nodes, cancels open jobs and empties the folder of the scripts. @throws Error if the cluster does not become healthy. */
export async function restoreCluster(running: TestCluster, withinMs?: number): Promise<void> {
  const { cluster, scriptFolder } = running;
  await Promise.all(cluster.nodes.filter(({ state }) => state !== 'ready').map((node) => node.restart()));
  const isRestored = async () => (await cancelOpenJobs(running)) === 0 && (await isHealthy(running));
  await until('the cluster is idle and healthy', isRestored, withinMs);
  for (const name of scriptFolder ? await readdir(scriptFolder) : [])
    await rm(join(scriptFolder, name), { recursive: true, force: true });
}

/** Resolves with the number of jobs that were open. */
async function cancelOpenJobs(running: TestCluster): Promise<number> {
  const node = running.node(1);
  const states = jobStateSchema.options.filter((state) => !isJobEnded(state));
  const filters = states.flatMap((state) => [{ state }, { state, sample: true }]);
  const pages = await Promise.all(filters.map((filter) => node.call(api.listJobs, { ...filter, owner: '*' })));
  const open = pages.flatMap(({ jobs }) => jobs);
  await Promise.allSettled(open.map(({ id }) => node.cancel(id)));
  return open.length;
}

/** Returns whether every node is ready, knows a leader, and sees exactly the cluster's own nodes, with free slots. */
async function isHealthy(running: TestCluster): Promise<boolean> {
  const names = running.cluster.nodes.map(({ name }) => name);
  for (const node of names.map((_, index) => running.node(index + 1))) {
    await (await node.get('/health/ready')).text();
    const alive = (await node.nodes()).filter(({ state }) => state === 'alive');
    const free = alive.filter((view) => names.includes(view.name) && !view.drained && view.slots > 0 && !view.running);
    if (alive.length !== names.length || free.length !== names.length) return false;
    if ((await node.leader()).leader === undefined) return false;
  }
  return true;
}
