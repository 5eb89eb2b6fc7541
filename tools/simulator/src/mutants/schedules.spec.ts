// @tier ci
import { settle } from '../runs/simulate.js';
import { Cluster } from '../cluster/cluster.js';
import { createSpec } from './directed.js';
import { parseSimulationOptions } from '../cluster/options.js';
import type { SimNode } from '../cluster/sim-node.js';
import type { Mutation } from '../cluster/mutation.js';
import type { JobPlan } from '../workload.js';

/*
 * Each test runs a fixed sequence of events in a simulated cluster, without random faults. Sequences with concurrent transactions are in
 * the contract suite of the store.
 */

/** Starts three nodes with a leader. No messages are lost. */
function startCluster(mutation: Mutation = {}): Cluster {
  const cluster = new Cluster(parseSimulationOptions(1, { nodes: 3, loss: 0, trace: true, mutation }));
  for (const node of cluster.nodes) node.start();
  cluster.runUntil(4_000);
  return cluster;
}

/** Submits a job of 12 parts with one item each. They are assigned within 500 ms. */
function submit(cluster: Cluster, msPerItem: number): void {
  const { options, functions } = createSpec();
  const input = { kind: 'range' as const, from: 0, to: 12 };
  const spec = createSpec({ input, functions, options: { ...options, itemsPerPart: 1 } });
  const noFaults = { raises: new Map(), crashes: new Map(), unstableTries: 0, staged: false, cancelAfterMs: undefined };
  const plan: JobPlan = { spec, items: 12, blockItems: 4, msPerItem, submitAtMs: cluster.time.now, ...noFaults };
  cluster.users.submit(plan);
  cluster.runUntil(cluster.time.now + 500);
}

function requireLeader(cluster: Cluster): SimNode {
  const leader = cluster.nodes.find(({ splitter }) => splitter?.scheduler !== undefined);
  if (leader === undefined) throw new Error('expected a leader');
  return leader;
}

/** Returns the states of all attempts, by part. */
function listAttempts(cluster: Cluster): Map<string, { readonly node: string; readonly is: string }[]> {
  const job = cluster.store.data.jobs.get(createSpec().job);
  const parts = [...(job?.parts.values() ?? [])];
  return new Map(
    parts.map(({ part, attempts }) => [
      part,
      attempts.map(({ attempt, node, state }) => ({ node, is: `${attempt} ${state}` })),
    ]),
  );
}
const hasLogged = (cluster: Cluster, ...words: string[]): boolean =>
  cluster.log.some((line) => words.every((word) => line.includes(word)));

it('a new leader sends the assignments that its predecessor saved but did not send, with the same attempt numbers', () => {
  let isLosing = true;
  const cluster = startCluster({
    wrapScheduler: (real) => (scheduler, event, now) =>
      real(scheduler, event, now).filter(({ kind }) => !isLosing || kind !== 'send'),
  });
  submit(cluster, 100);
  const leader = requireLeader(cluster);
  const saved = [...listAttempts(cluster)].filter(([, [first]]) => first !== undefined && first.node !== leader.name);
  expect(saved.length).toBeGreaterThan(2);
  expect(cluster.nodes.every(({ executor }) => executor?.state.attempts.size === 0)).toBe(true);
  leader.crash();
  isLosing = false;
  cluster.runUntil(cluster.time.now + 5_000);
  leader.start();
  settle(cluster);
  const after = listAttempts(cluster);
  for (const [part, [first]] of saved) expect(after.get(part)).toEqual([{ node: first?.node, is: '1 committed' }]);
});

it('a commit whose reply was lost counts as done, and no part runs again', () => {
  const cluster = startCluster();
  submit(cluster, 600);
  cluster.store.replyLoss = 1;
  cluster.runUntil(cluster.time.now + 700);
  cluster.store.replyLoss = 0;
  settle(cluster);
  expect(hasLogged(cluster, 'commitPart', 'alreadyCommitted')).toBe(true);
  expect(
    [...listAttempts(cluster).values()].every(([first, ...more]) => first?.is === '1 committed' && more.length === 0),
  ).toBe(true);
});

it('the requests of a leader that was suspended are rejected, and another node leads', () => {
  const cluster = startCluster();
  submit(cluster, 2_000);
  const leader = requireLeader(cluster);
  const { term } = cluster.checker;
  leader.pause();
  cluster.runUntil(cluster.time.now + 6_000);
  expect(cluster.checker.term).toBe(term + 1);
  expect(leader.splitter?.scheduler?.term).toBe(term);
  leader.resume();
  settle(cluster);
  expect(hasLogged(cluster, `${leader.name}: stopped the scheduler of term ${term}`)).toBe(true);
});

it('live attempts can commit under a newer term', () => {
  const cluster = startCluster();
  submit(cluster, 2_500);
  const { term } = cluster.checker;
  requireLeader(cluster).startSplitter();
  settle(cluster);
  expect(cluster.checker.term).toBe(term + 1);
  const first = [...listAttempts(cluster).values()].filter(([attempt]) => attempt?.is === '1 committed');
  expect(first).toHaveLength(12);
});

it('the commit of an ended attempt is rejected, regardless of the term that assigned it', () => {
  const cluster = startCluster();
  submit(cluster, 4_000);
  const victim = cluster.nodes.find(
    (node) => node !== requireLeader(cluster) && node.executor?.state.attempts.size !== 0,
  );
  victim?.pause();
  cluster.runUntil(cluster.time.now + 9_000);
  victim?.resume();
  settle(cluster);
  expect(hasLogged(cluster, `commitPart of ${victim?.name}`, 'staleAttempt')).toBe(true);
});
