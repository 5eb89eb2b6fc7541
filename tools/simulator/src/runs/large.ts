import type { StrategyName } from '@das/election';
import type { NodeId } from '@das/kernel';
import { Cluster } from '../cluster/cluster.js';
import { parseSimulationOptions } from '../cluster/options.js';
import type { SimNode } from '../cluster/sim-node.js';
import { createPlainJob } from '../workload.js';
import { checkResults } from './agreement.js';

/** The size of a large cluster. `nodes` includes the control nodes, and `slots` is per node. */
export interface LargeSize {
  readonly nodes: number;
  readonly controlNodes: number;
  readonly slots: number;
}

/** The figures of a large run. The messages and claims are counted from the crash until one second after the next leader has started. */
export interface LargeRun {
  /** Virtual time from the crash until the next scheduler runs (ms). */
  readonly failoverMs: number;
  readonly toOne: number;
  readonly toAll: number;
  readonly claims: number;
  readonly items: number;
  /** Virtual time from the submission until the user has all results (ms). */
  readonly jobMs: number;
}

/** Time limit for a new leader (ms). `lease` first waits 3 s for the expiry of the term. */
const failoverMaxMs: Readonly<Record<StrategyName, number>> = { bully: 3_000, raft: 3_000, lease: 4_500 };
/** Delay until membership reports a dead node (ms). It is longer than every failover, so that none depends on the report. */
const deadMs = 5_000;
const itemMs = 8_000;
const itemsPerSlot = 5;
const jobMaxMs = 300_000;
const stepMs = 10;

/**
 * Runs one job on a large cluster. During the job, the leader and a tenth of the nodes crash at once. Then as many new workers start at once.
 * @throws InvariantViolation, also if the next leader is late or loses its role, if a new worker gets no work, or if the result is wrong.
 */
export function simulateLarge(seed: number, strategy: StrategyName, size: LargeSize): LargeRun {
  const { nodes, controlNodes, slots } = size;
  const tenth = Math.floor(nodes / 10);
  const large = { controlNodes };
  const cluster = new Cluster(parseSimulationOptions(seed, { nodes: nodes + tenth, slots, large, strategy, loss: 0 }));
  const founders = cluster.nodes.slice(0, nodes);
  const joiners = cluster.nodes.slice(nodes);
  startAll(cluster, founders);
  const plan = createPlainJob(cluster.names[0] as NodeId, 6_000, nodes * slots * itemsPerSlot, itemMs);
  const client = cluster.users.submit(plan);
  cluster.runUntil(plan.submitAtMs + itemMs * (1 + cluster.rng() / 2));

  const election = replaceLeader(cluster, founders, tenth);
  const { term } = cluster.checker;
  startAll(cluster, joiners);
  const idle = new Set(joiners);
  runUntil(cluster, 'the job ends', jobMaxMs, () => {
    for (const node of idle) if ((node.executor?.state.attempts.size ?? 0) > 0) idle.delete(node);
    return client.state !== undefined;
  });
  if (idle.size > 0) cluster.checker.fail('new nodes get work', `${idle.size} of ${tenth} got none`);
  if (cluster.checker.term !== term) cluster.checker.fail('the leader keeps its role', `term ${term} has ended`);
  checkResults(cluster);
  return { ...election, items: plan.items, jobMs: cluster.time.now - plan.submitAtMs };
}

/** Starts the nodes within one second. Each control node then knows all others. */
function startAll(cluster: Cluster, nodes: readonly SimNode[]): void {
  for (const node of nodes) cluster.runAfter(cluster.rng() * 1_000, () => node.start());
  const controls = nodes.filter(({ name }) => cluster.controlNames.includes(name));
  cluster.runAfter(1_000, () => controls.forEach((node) => node.readMembers()));
}

/** Kills the leader and `count` random nodes, but no other voter. Waits for the next leader. */
function replaceLeader(cluster: Cluster, nodes: readonly SimNode[], count: number): Omit<LargeRun, 'items' | 'jobMs'> {
  const findLeader = () => nodes.find((node) => node.splitter?.scheduler !== undefined && node.election?.isActing());
  const victims = new Set([findLeader() ?? cluster.checker.fail('a node leads in time', 'before the crash')]);
  while (victims.size <= count) {
    const node = nodes[Math.floor(cluster.rng() * nodes.length)] as SimNode;
    if (!cluster.voters.includes(node.name)) victims.add(node);
  }
  for (const node of victims) node.crash();
  cluster.runAfter(deadMs, () => {
    for (const { machine } of nodes.slice(0, cluster.controlNames.length))
      for (const { name } of victims) cluster.notifyMemberChange(machine, 'memberDead', name);
  });
  Object.assign(cluster.electionMessages, { toOne: 0, toAll: 0, claims: 0 });
  const limitMs = failoverMaxMs[cluster.options.strategy];
  const failoverMs = runUntil(cluster, 'a node leads in time', limitMs, () => findLeader() !== undefined);
  cluster.runUntil(cluster.time.now + 1_000);
  return { failoverMs, ...cluster.electionMessages };
}

/** Returns the virtual time until `isKept` is true (ms). @throws InvariantViolation after `limitMs`. */
function runUntil(cluster: Cluster, promise: string, limitMs: number, isKept: () => boolean): number {
  for (let passedMs = 0; passedMs <= limitMs; passedMs += stepMs) {
    if (isKept()) return passedMs;
    cluster.runUntil(cluster.time.now + stepMs);
  }
  return cluster.checker.fail(promise, `not within ${limitMs} ms`);
}
