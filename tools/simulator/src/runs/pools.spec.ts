// @tier ci
import type { Assignment } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { Cluster } from '../cluster/cluster.js';
import { type SimulationOptions, parseSimulationOptions } from '../cluster/options.js';
import { type JobPlan, createPlainJob, createPool } from '../workload.js';
import { injectFaults, stopFaults } from './faults.js';
import { settle } from './simulate.js';

const contact = parseNodeId('n1');
/** With 52, the store starts a call on a lost node, and the leader learns of it right after a reconnect. */
const seeds = [1, 2, 3, 4, 5, 6, 52];
const calm = { loss: 0, faultEveryMs: undefined };

function startCluster(seed: number, given: Partial<SimulationOptions>, plans: readonly JobPlan[]): Cluster {
  const cluster = new Cluster(parseSimulationOptions(seed, { nodes: 3, ...given }));
  for (const node of cluster.nodes) node.start();
  for (const plan of plans) cluster.users.submit(plan);
  return cluster;
}

/** Sixteen pools of two administrators, whose calls are long enough to outlast the loss of a node or a leader. */
const createManyPools = (): JobPlan[] =>
  Array.from({ length: 16 }, (_, no) => {
    const plan = createPool(`pool${no}`, `n${1 + (no % 3)}` as NodeId, 4_000, 4, 1_000 + 250 * no);
    return { ...plan, spec: { ...plan.spec, owner: no % 8 === 0 ? 'ada' : 'eve', mayExceedSlots: true } };
  });

function runWithFaults(seed: number, given: Partial<SimulationOptions> = {}): Cluster {
  const pools = createManyPools().map((plan) =>
    seed % 2 === 0 ? plan : { ...plan, spec: { ...plan.spec, owner: 'eve' } },
  );
  const cluster = startCluster(seed, given, [createPlainJob(contact, 500, 18, 8_000), ...pools]);
  injectFaults(cluster, 900, 20_000);
  cluster.runUntil(20_000);
  stopFaults(cluster);
  settle(cluster);
  return cluster;
}

/** Returns the mean numbers of attempts of a job that run in slots and without one, while all jobs have work. */
function measureAttempts(plans: readonly JobPlan[]): (job: string) => { slots: number; extras: number } {
  const cluster = startCluster(1, calm, plans);
  const seen: Assignment[] = [];
  const samples = 1_000;
  for (let sample = 0; sample < samples; sample += 1) {
    cluster.runUntil(8_000 + 17 * sample);
    const attempts = cluster.nodes.flatMap(({ executor }) => [...executor!.state.attempts.values()]);
    seen.push(...attempts.filter(({ state }) => state === 'running').map(({ assignment }) => assignment));
  }
  return (job) => {
    const own = seen.filter((assignment) => assignment.job === job);
    const extras = own.filter(({ isExtra }) => isExtra).length;
    return { slots: (own.length - extras) / samples, extras: extras / samples };
  };
}

describe('the pools of a simulated cluster', () => {
  it('get at most as many extra attempts as a node has slots, while nodes and leaders are lost', () => {
    const peaks = seeds.map((seed) => runWithFaults(seed).watch.extrasMax);
    expect(Math.max(...peaks)).toBe(2);
  });

  it('violate an invariant if a node relies on the leader to count extra attempts', () => {
    const mutation: SimulationOptions['mutation'] = {
      wrapExecutor: (real) => (state, event) => {
        const queued = [...state.attempts.values()].flatMap((one) => (one.state === 'queued' ? one.assignment : []));
        const areExtra = event.kind === 'assigned' && [...queued, ...event.assignments].every(({ isExtra }) => isExtra);
        const step = real(areExtra ? { ...state, slots: 99 } : state, event);
        return { ...step, state: { ...step.state, slots: state.slots } };
      },
    };
    expect(() => seeds.map((seed) => runWithFaults(seed, { mutation }))).toThrow(/no more extra attempts/);
  });

  it('do not wait for the long items of a background job', () => {
    const pool = createPool('pool', contact, 5_000, 50, 5);
    const cluster = startCluster(1, calm, [createPlainJob(contact, 500, 6, 60_000), pool]);
    cluster.runUntil(30_000);
    expect(cluster.users.clients.map(({ state }) => state)).toEqual([undefined, 'succeeded']);
  });

  it.each([
    ['one short call after the other', { ...createPool('pool', contact, 3_000, 1_500, 5), addEveryMs: 5 }],
    [
      'enough calls for all slots',
      { ...createPool('pool', contact, 3_000, 4_000, 100), blockItems: 20, addEveryMs: 100 },
    ],
  ])('leave a background job its share of the slots if they get %s without a pause', (_, pool) => {
    const background = createPlainJob(contact, 500, 400, 2_000);
    const measure = measureAttempts([background, pool]);
    // Each of the two jobs has a claim to three of the six slots.
    expect(measure('plain').slots).toBeGreaterThan(2.8);
    expect(measure('pool').slots + measure('pool').extras).toBeLessThan(3.2);
  });
});
