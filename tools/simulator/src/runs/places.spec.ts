// @tier ci
import { type NodeId, createRng } from '@das/kernel';
import { Cluster } from '../cluster/cluster.js';
import type { Mutation } from '../cluster/mutation.js';
import { parseSimulationOptions } from '../cluster/options.js';
import { createPlainJob, drawSmallJob } from '../workload.js';
import { injectFaults, stopFaults } from './faults.js';
import { settle } from './simulate.js';

const seeds = [1, 2, 3, 4, 5, 6];
const faultPeriodMs = 12_000;
const burstJobs = 20;

/** Submits three bursts of small jobs, each to one node, while faults happen. A job that needs whole slots competes with them. */
function runBursts(seed: number, mutation: Mutation = {}): Cluster {
  const cluster = new Cluster(parseSimulationOptions(seed, { nodes: 3, mutation }));
  const draw = createRng(seed + 3e9);
  cluster.bus.sendsBatches = true;
  for (const node of cluster.nodes) node.start();
  cluster.users.submit(createPlainJob(cluster.names[0] as NodeId, 5_000, 6, 1_000));
  for (const [burst, contact] of cluster.names.entries())
    for (let job = 0; job < burstJobs; job += 1)
      cluster.users.submit(drawSmallJob(draw, `j${burst}-${job}`, contact, 3_000 * (burst + 1)));
  injectFaults(cluster, 900, faultPeriodMs);
  cluster.runUntil(faultPeriodMs);
  stopFaults(cluster);
  settle(cluster);
  return cluster;
}

describe('the small jobs of a simulated cluster', () => {
  it('fill the places of a node, and violate no invariant although whole batches are lost', () => {
    const clusters = seeds.map((seed) => runBursts(seed));
    // A node has two slots with four places each.
    expect(Math.max(...clusters.map(({ watch }) => watch.placedMax))).toBe(8);
    expect(Math.max(...clusters.map(({ bus }) => bus.lostTogetherMax))).toBeGreaterThanOrEqual(burstJobs / 2);
  });

  it('violate an invariant if a node gives a worker one place too many', () => {
    const wrapExecutor: Mutation['wrapExecutor'] = (real) => (state, event) => {
      if (event.kind !== 'assigned') return real(state, event);
      const assignments = event.assignments.map((one) =>
        one.place === undefined ? one : { ...one, place: { ...one.place, perWorker: one.place.perWorker + 1 } },
      );
      return real(state, { ...event, assignments });
    };
    expect(() => seeds.map((seed) => runBursts(seed, { wrapExecutor }))).toThrow(/more items than it has places/);
  });
});
