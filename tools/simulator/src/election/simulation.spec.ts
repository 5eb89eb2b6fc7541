// @tier ci
import type { ElectorState, StrategyName } from '@das/election';
import { hasAgreed, runFaults } from './run-faults.js';
import { SimCluster } from './sim-cluster.js';

const strategies: readonly StrategyName[] = ['bully', 'raft', 'lease'];

/** Number of random runs per strategy. `SEEDS=50` changes it. `SEED=17` runs only this seed, and prints the transcript if it fails. */
const only = process.env['SEED'];
const count = Number(process.env['SEEDS'] ?? 200);
const seeds = only === undefined ? Array.from({ length: count }, (_, i) => i + 1) : [Number(only)];
/** Possible cluster sizes. The seed of a run selects one. Most sizes are small, because each node of a small cluster has more faults. */
const sizes = [3, 5, 3, 2, 1] as const;
const nodeCount = (seed: number): number => sizes[seed % sizes.length] as number;
/** Virtual duration of the long run. */
const hours = Number(process.env['SIMULATED_HOURS'] ?? 2);

/** Timeout of one test, with a margin for slow machines (ms). */
const timeoutMs = 60_000 + count * 200;

describe('election under faults', () => {
  it.each(strategies)(
    '%s keeps all invariants in every run, and ends with one leader',
    (strategy) => {
      for (const seed of seeds) hasAgreed(runFaults(seed, nodeCount(seed), { strategy, trace: only !== undefined }));
    },
    timeoutMs,
  );

  it.each(strategies)('%s gives the same run for the same seed, byte for byte', (strategy) => {
    const [first, second] = [1, 2].map(() => runFaults(5, 3, { strategy, trace: true }).transcript.join('\n'));
    expect(first?.length).toBeGreaterThan(2_000);
    expect(second).toBe(first);
  });

  it.each(strategies)(
    `%s limits its state over ${hours} hours with 1 %% loss and a restart every ten minutes`,
    (strategy) => {
      const cluster = new SimCluster({
        seed: 9,
        nodes: ['a', 'b', 'c'],
        strategy,
        loss: 0.01,
        clockRate: 0.05,
        trace: false,
      });
      cluster.startAll();
      for (let minute = 10; minute <= hours * 60; minute += 10) {
        const name = cluster.names[(minute / 10) % cluster.names.length] as string;
        cluster.time.advanceTo(minute * 60_000);
        cluster.crash(name);
        cluster.time.advanceTo(minute * 60_000 + 2_000);
        cluster.start(name);
        for (const node of cluster.names) expect(largest(cluster.getState(node))).toBeLessThanOrEqual(64);
      }
      cluster.time.advanceTo(cluster.time.now + 15_000);
      hasAgreed(cluster);
    },
    timeoutMs,
  );
});

/** Returns the size of the largest collection in a state. */
function largest(state: ElectorState): number {
  const sizeIn = (value: unknown): number => {
    if (value instanceof Map || value instanceof Set) return Math.max(value.size, ...[...value.values()].map(sizeIn));
    if (Array.isArray(value)) return Math.max(value.length, ...value.map(sizeIn));
    if (typeof value !== 'object' || value === null) return 0;
    return Math.max(0, ...Object.values(value).map(sizeIn));
  };
  return sizeIn(state);
}

describe('bully with faults', () => {
  it('elects a leader on the side of a partition that reaches the store', () => {
    const cluster = new SimCluster({ seed: 5, nodes: ['a', 'b', 'c'] });
    cluster.startAll();
    cluster.time.advanceTo(4_000);
    for (const other of ['a', 'b', 'store']) cluster.links.cut('c', other);
    cluster.time.advanceTo(9_000);
    expect(cluster.listActingLeaders()).toEqual(['b']);
    cluster.healAll();
    cluster.time.advanceTo(14_000);
    expect(cluster.listActingLeaders()).toEqual(['b']);
    expect(cluster.listReportedLeaders()).toEqual(['b', 'b', 'b']);
  });

  it('ignores the highest-ranked node if it replies but cannot reach the store', () => {
    const cluster = new SimCluster({ seed: 6, nodes: ['a', 'b', 'c'] });
    cluster.links.cutOneWay('c', 'store');
    cluster.startAll();
    cluster.time.advanceTo(4_500);
    expect(cluster.listActingLeaders()).toEqual(['b']);
  });

  it('ignores the highest-ranked node if only some nodes can reach it', () => {
    const cluster = new SimCluster({ seed: 6, nodes: ['a', 'b', 'c', 'd', 'e'] });
    for (const name of ['a', 'b', 'store']) cluster.links.cut('e', name);
    cluster.startAll();
    cluster.time.advanceTo(6_000);
    expect(cluster.listActingLeaders()).toHaveLength(1);
    expect(cluster.listActingLeaders()).not.toEqual(['e']);
  });

  it('hands over directly to the highest-ranked node after several higher-ranked nodes joined', () => {
    const cluster = new SimCluster({ seed: 4, nodes: ['a', 'b', 'c', 'd'] });
    cluster.start('a');
    cluster.time.advanceTo(4_000);
    for (const name of ['b', 'd', 'c']) cluster.start(name);
    cluster.time.advanceTo(25_000);
    expect(cluster.listActingLeaders()).toEqual(['a']);
    cluster.time.advanceTo(45_000);
    expect(cluster.listActingLeaders()).toEqual(['d']);
    expect(cluster.checker.steppedUpAt.map(({ node }) => node)).toEqual(['a', 'd']);
  });

  it('changes its leader less often than every 30 s when the highest-ranked node restarts repeatedly for an hour', () => {
    const hour = 3_600_000;
    for (const [upMs, downMs] of [
      [20_000, 10_000],
      [45_000, 5_000],
      [90_000, 15_000],
    ] as const) {
      const cluster = new SimCluster({ seed: 8, nodes: ['a', 'b', 'c'], trace: false });
      cluster.startAll();
      while (cluster.time.now < hour) {
        cluster.time.advanceTo(cluster.time.now + upMs);
        cluster.crash('c');
        cluster.time.advanceTo(cluster.time.now + downMs);
        cluster.start('c');
      }
      expect(cluster.checker.steppedUpAt.length).toBeLessThan(hour / 30_000);
      // If the leader has changed often, a leader waits longer before it hands over. So the leader changes rarely, except after crashes.
      expect(cluster.checker.steppedUpAt.length).toBeLessThan(40);
    }
  });

  it('replaces an unhealthy leader, and elects it again only if no other node is left', () => {
    const cluster = new SimCluster({ seed: 8, nodes: ['a', 'b', 'c'] });
    cluster.startAll();
    cluster.time.advanceTo(40_000);
    expect(cluster.listActingLeaders()).toEqual(['c']);
    cluster.deliverHint('c', { kind: 'health', score: 4 });
    cluster.time.advanceTo(41_000);
    expect(cluster.listActingLeaders()).toEqual(['b']);
    cluster.crash('b');
    cluster.time.advanceTo(44_000);
    expect(cluster.listActingLeaders()).toEqual(['a']);
    cluster.crash('a');
    cluster.time.advanceTo(50_000);
    expect(cluster.listActingLeaders()).toEqual(['c']);
  });
});
