import { createJobRecord } from './assigner.scenario.js';
import { VirtualCluster } from './virtual-cluster.scenario.js';

/** All nodes have sent a heartbeat after this time (ms). */
const startMs = 1_000;
const stepMs = 10;

/** Runs a function on nodes with one slot each, in virtual time. `idleMs` is the mean time for which a node had no part. */
export function runVirtualJob(job: { nodes: number; items: number; itemMs: number }): {
  parts: number;
  idleMs: number;
} {
  const cluster = new VirtualCluster(job.itemMs);
  cluster.addNodes(job.nodes, 1);
  cluster.run(startMs);
  cluster.submit(createJobRecord('j', job.items));
  while (!cluster.isDone) cluster.run(stepMs);
  const { parts, busyMs } = cluster.totals;
  return { parts, idleMs: cluster.now - startMs - busyMs / job.nodes };
}
