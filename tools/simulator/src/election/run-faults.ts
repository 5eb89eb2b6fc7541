import { planFaults } from './faults.js';
import { SimCluster } from './sim-cluster.js';
import type { ClusterOptions } from './cluster-options.js';

/** Duration of the first phase of a run, in which faults occur (ms). */
const faultPeriodMs = 40_000;
/** Duration of the second phase of a run (ms). No faults occur, and there is enough time for another election. */
const quietPeriodMs = 12_000;

const names = ['a', 'b', 'c', 'd', 'e'];

/** Simulates a cluster with one seed: first a phase with faults of every kind, then a phase without faults. */
export function runFaults(seed: number, nodeCount: number, change: Partial<ClusterOptions> = {}): SimCluster {
  const strategy = change.strategy ?? 'bully';
  const faultRate = { latencyMs: [1, 60], loss: 0.1, duplicates: 0.05, stragglers: 0.01, clockRate: 0.05 } as const;
  const cluster = new SimCluster({ seed, nodes: names.slice(0, nodeCount), ...faultRate, trace: false, ...change });
  const faults = planFaults(strategy);
  cluster.startAll();
  const injectFault = (): void => {
    if (cluster.time.now > faultPeriodMs) return;
    pick(cluster, faults)(cluster, pick(cluster, cluster.names), pick(cluster, cluster.names));
    cluster.time.callAfter(50 + Math.floor(cluster.rng() * 1_500), injectFault);
  };
  cluster.time.callAfter(500, injectFault);
  cluster.time.advanceTo(faultPeriodMs + 1_500);
  cluster.say('-- calm');
  cluster.healAll();
  cluster.links.loss = 0;
  for (const name of cluster.names) cluster.start(name);
  cluster.time.advanceTo(faultPeriodMs + 1_500 + quietPeriodMs);
  return cluster;
}

function pick<T>(cluster: SimCluster, list: readonly T[]): T {
  return list[Math.floor(cluster.rng() * list.length)] as T;
}

/**
 * Checks at the end of a run that one node leads and that all nodes agree on it. If they disagree, a leader may just be handing over to
 * another node. So the nodes get another 1.5 s to agree.
 */
export function hasAgreed(cluster: SimCluster): SimCluster {
  if (!hasOneLeader(cluster)) cluster.time.advanceTo(cluster.time.now + 1_500);
  if (!hasOneLeader(cluster))
    cluster.checker.fail(`after the quiet phase the nodes report ${cluster.listReportedLeaders().join(', ')}`);
  return cluster;
}

function hasOneLeader(cluster: SimCluster): boolean {
  const [acting, ...others] = cluster.listActingLeaders();
  return acting !== undefined && others.length === 0 && cluster.listReportedLeaders().every((view) => view === acting);
}
