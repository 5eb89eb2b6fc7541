import { type NodeId, createRng } from '@das/kernel';
import { checkResult } from './agreement.js';
import { checkBounds, findLargest } from './bounds.js';
import { Cluster } from '../cluster/cluster.js';
import type { SimulationOptions } from '../cluster/options.js';
import { settle } from './simulate.js';
import { drawJob } from '../workload.js';

/** Results of an endurance run. */
export interface Endurance {
  readonly jobs: number;
  readonly restarts: number;
  /** Name and size of the largest collection that any node had in memory. */
  readonly largest: string;
}

const hourMs = 3_600_000;
const restartEveryMs = 600_000;
const downMs = 2_000;
const jobEveryMs = 30_000;
const checkEveryMs = 60_000;
const loss = 0.01;

/**
 * Runs one cluster for hours. Users submit jobs, 1 % of the messages are lost, and a node restarts every ten minutes.
 * @throws InvariantViolation.
 */
export function runEndurance(options: SimulationOptions, hours: number): Endurance {
  const cluster = new Cluster({ ...options, loss });
  for (const node of cluster.nodes) node.start();
  const draw = createRng(options.seed + 4e9);
  const endMs = hours * hourMs;
  let jobs = 0;
  let restarts = 0;
  let largest = { size: 0, text: 'nothing' };
  const submit = (): void => {
    if (cluster.time.now > endMs) return;
    const contact = cluster.names[Math.floor(draw() * cluster.names.length)] as NodeId;
    cluster.users.submit(drawJob(draw, `j${(jobs += 1)}`, contact, cluster.time.now));
    cluster.time.callAfter(jobEveryMs * 2 * draw(), submit);
  };
  const restart = (): void => {
    if (cluster.time.now > endMs) return;
    const node = cluster.nodes[(restarts += 1) % cluster.nodes.length];
    node?.crash();
    cluster.time.callAfter(downMs, () => node?.start());
    cluster.time.callAfter(restartEveryMs, restart);
  };
  cluster.time.callAfter(5_000, submit);
  cluster.time.callAfter(restartEveryMs, restart);
  for (let at = checkEveryMs; at <= endMs; at += checkEveryMs) {
    cluster.runUntil(at);
    checkBounds(cluster);
    const now = findLargest(cluster);
    if (now.size > largest.size) largest = now;
    deleteEndedJobs(cluster);
  }
  for (const links of [cluster.bus.links, cluster.gossip]) links.loss = 0;
  cluster.runUntil(cluster.time.now + downMs);
  settle(cluster);
  return { jobs, restarts, largest: largest.text };
}

/** Checks the ended jobs and deletes them. */
function deleteEndedJobs(cluster: Cluster): void {
  for (const client of [...cluster.users.clients]) {
    if (client.state === undefined) continue;
    checkResult(cluster, client);
    cluster.users.sweep(client);
  }
}
