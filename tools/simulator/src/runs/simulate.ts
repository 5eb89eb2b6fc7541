import { type NodeId, createRng } from '@das/kernel';
import { checkResults, findUnsettledState } from './agreement.js';
import { checkBounds } from './bounds.js';
import { Cluster } from '../cluster/cluster.js';
import { injectFaults, stopFaults } from './faults.js';
import { IdleWatch } from './idle-slots.js';
import { type SimulationOptions, parseSimulationOptions } from '../cluster/options.js';
import { drawJob } from '../workload.js';

/** Results of a run without a violated invariant. */
export interface Run {
  readonly cluster: Cluster;
  readonly faults: ReadonlyMap<string, number>;
  /** Duration in virtual time (ms). */
  readonly virtualMs: number;
}

/** Maximum time after the last fault until all jobs have ended and the nodes agree on the state of the cluster (ms). */
const quietMaxMs = 90_000;
const checkEveryMs = 500;
const boundsEveryMs = 5_000;

/**
 * Simulates one cluster with the given seed. In the first phase, users submit jobs while faults happen. Then the faults stop, and every job
 * must end with the correct result.
 * @throws InvariantViolation with the seed.
 */
export function simulate(seed: number, given: Partial<SimulationOptions> = {}): Run {
  const options = parseSimulationOptions(seed, given);
  const cluster = new Cluster(options);
  for (const node of cluster.nodes) cluster.time.callAfter(cluster.rng() * 500, () => node.start());
  const draw = createRng(seed + 3e9);
  for (let job = 1; job <= options.jobs; job += 1) {
    const contact = cluster.names[Math.floor(draw() * cluster.names.length)] as NodeId;
    cluster.users.submit(drawJob(draw, `j${job}`, contact, 500 + draw() * (options.faultPeriodMs - 500)));
  }
  const faults =
    options.faultEveryMs === undefined ? new Map() : injectFaults(cluster, options.faultEveryMs, options.faultPeriodMs);
  for (let at = boundsEveryMs; at <= options.faultPeriodMs; at += boundsEveryMs) {
    cluster.runUntil(at);
    checkBounds(cluster);
  }
  cluster.runUntil(options.faultPeriodMs);
  stopFaults(cluster);
  settle(cluster);
  return { cluster, faults, virtualMs: cluster.time.now };
}

/** Waits until the cluster has settled, and checks its results. */
export function settle(cluster: Cluster): void {
  const deadline = cluster.time.now + quietMaxMs;
  const idle = new IdleWatch(cluster);
  while (findUnsettledState(cluster) !== undefined && cluster.time.now < deadline) {
    cluster.runUntil(cluster.time.now + checkEveryMs);
    idle.check();
  }
  const reason = findUnsettledState(cluster);
  if (reason !== undefined) cluster.checker.fail('the cluster settles after the last fault', reason);
  checkResults(cluster);
  checkBounds(cluster);
}
