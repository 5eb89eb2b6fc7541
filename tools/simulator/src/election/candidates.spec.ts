// @tier ci
import type { StrategyName } from '@das/election';
import { parseNodeId } from '@das/kernel';
import type { ClusterOptions } from './cluster-options.js';
import { hasAgreed, runFaults } from './run-faults.js';
import { SimCluster } from './sim-cluster.js';

/** In the order of their rank. `raft` permits no more voters. */
const nodes = [...'onmlkjihgfedcba'];
const first = nodes.slice(0, 5);
const second = nodes.slice(5, 10);
const run = (cluster: SimCluster, ms: number): void => cluster.time.advanceTo(cluster.time.now + ms);

function startCluster(change: Partial<ClusterOptions>): SimCluster {
  const cluster = new SimCluster({ seed: 1, nodes, deadMs: 60_000, ...change });
  cluster.startAll();
  run(cluster, 6_000);
  return cluster;
}

/** Runs the cluster, and returns the nodes that campaign in this time. */
function listCampaigners(cluster: SimCluster, ms: number): string[] {
  const seen = new Set<string>();
  for (let passed = 0; passed < ms; passed += 1) {
    run(cluster, 1);
    for (const name of nodes) if (cluster.isUp(name) && cluster.getState(name).phase !== 'following') seen.add(name);
  }
  return [...seen];
}

const crashMs: Readonly<Record<StrategyName, number>> = { bully: 3_000, raft: 3_000, lease: 5_000 };

describe.each(['bully', 'raft', 'lease'] as const)('%s with fifteen nodes', (strategy) => {
  it('lets only the five highest priorities campaign', () => {
    const priorities = { a: 1, b: 1, c: 1, d: 1, e: 1 };
    for (let seed = 1; seed <= 3; seed += 1) {
      const cluster = startCluster({ strategy, seed, priorities });
      for (const leader of cluster.listActingLeaders()) cluster.crash(leader);
      const campaigners = listCampaigners(cluster, 4_000);
      expect(Object.keys(priorities)).toEqual(expect.arrayContaining(campaigners));
      expect(cluster.listActingLeaders()).toHaveLength(1);
    }
  });

  it.each(['crash', 'silenceSplitter'] as const)('lets the next five substitute for all candidates: %s', (fault) => {
    const cluster = startCluster({ strategy });
    for (const name of first) cluster[fault](name);
    run(cluster, crashMs[strategy] + (fault === 'crash' ? 0 : 1_500));
    expect(second).toContain(cluster.listActingLeaders()[0]);
  });

  it('elects a leader although many false members outrank all nodes', () => {
    const cluster = startCluster({ strategy });
    for (const name of nodes)
      for (let number = 0; number < 200; number += 1)
        cluster.deliverHint(name, { kind: 'memberAlive', node: parseNodeId(`z-${number}`) });
    for (const leader of cluster.listActingLeaders()) cluster.crash(leader);
    run(cluster, crashMs[strategy] + 6_000);
    expect(cluster.listActingLeaders()).toHaveLength(1);
  });

  it('elects a leader soon after a long outage of the store', () => {
    const cluster = startCluster({ strategy });
    cluster.store.away = true;
    run(cluster, 30_000);
    cluster.store.away = false;
    run(cluster, 5_000);
    hasAgreed(cluster);
  });

  it('keeps all invariants under faults', () => {
    for (let seed = 1; seed <= 5; seed += 1) hasAgreed(runFaults(seed, 0, { strategy, nodes: nodes.slice(0, 11) }));
  });
});

it('bully: only the last node is left, and membership reports nothing', () => {
  const cluster = startCluster({});
  for (const name of nodes.slice(0, -1)) cluster.crash(name);
  run(cluster, 4_000);
  expect(cluster.listActingLeaders()).toEqual(['a']);
});

it('bully: only candidates request the leadership, and the highest-ranked one gets it', () => {
  const cluster = new SimCluster({ seed: 1, nodes });
  cluster.start('a');
  run(cluster, 3_000);
  cluster.startAll();
  run(cluster, 25_000);
  const askers = nodes.filter((name) => cluster.transcript.some((line) => line.includes(` ${name}: Election`)));
  expect(askers).toEqual(first);
  run(cluster, 10_000);
  expect(cluster.checker.steppedUpAt.map(({ node }) => node)).toEqual(['a', 'o']);
});

it('raft: nodes of higher rank without a vote take no place of a candidate', () => {
  const cluster = new SimCluster({ seed: 1, nodes, strategy: 'raft', voters: ['a', 'b', 'c'] });
  cluster.startAll();
  run(cluster, 6_000);
  for (const leader of cluster.listActingLeaders()) cluster.crash(leader);
  run(cluster, 2_500);
  expect(cluster.listActingLeaders()).toHaveLength(1);
});
