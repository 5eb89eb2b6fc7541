import type { NodeId } from '@das/kernel';
import type { ElectorState, Mono } from '../state.js';
import { liveNodesMax, type CoordinatorMessage } from '../types.js';
import { stepDown } from './term.js';
import type { StepContext } from './step-context.js';

/** Handles a Coordinator message: its sender leads a term, or has resigned from it. */
export function onCoordinator(context: StepContext, message: CoordinatorMessage): void {
  const { term, holder, termOver } = context.state;
  if (message.leader === context.self) return checkNameConflict(context, message);
  if (message.term < term) return;
  if (message.term === term && holder !== undefined && holder !== message.leader) {
    const text = `term ${term} is claimed by ${message.leader} but was granted to ${holder}`;
    return context.emit({ kind: 'defect', message: text });
  }
  if (message.term === term && termOver) return;
  context.learnTerm(message.term, message.leader);
  stepDown(context, 'higherTerm');
  if (message.resigned) return onResigned(context, message);
  const at = context.now + getStallAllowanceMs(context, message);
  context.change({ failures: 0, quietSince: at, graced: false });
  context.change({ heard: { node: message.leader, term: message.term, at } });
  context.change({ phase: 'following' });
  context.candidacy.onLeaderAccepted(context, message.leader, message.voters);
  context.waitForLeader();
}

/** Followers add this multiple of the leader's delay to their timeout. So a delay of 500 ms gives the leader a whole lease. */
const lagFactor = 4;

/**
 * Returns how much later than usual the silence of a leader begins to count (ms). A busy leader may stall, and its successor would get the
 * same load. So its followers wait longer, but at most as long as a lease.
 */
function getStallAllowanceMs({ candidacy, t }: StepContext, { lagMs = 0 }: CoordinatorMessage): number {
  if (candidacy.waitsForBusyLeader !== true) return 0;
  return Math.min(lagFactor * lagMs, Math.max(0, t.leaseMs - t.leaderTimeoutMs));
}

function onResigned(context: StepContext, { leader, to }: CoordinatorMessage): void {
  context.change({ termOver: true, heard: undefined, quietSince: context.now - context.t.leaderTimeoutMs });
  context.candidacy.onLeaderResigned(context, leader, to);
}

/**
 * Detects another process with the name of this node. This node also receives its own messages over the bus, but they never contain a
 * higher term than it knows. A message with its name and a higher term therefore comes from another process: a previous run of this node,
 * or a second node with the same name. This node can distinguish these two cases only after it has read the current term from the store.
 */
function checkNameConflict(context: StepContext, message: CoordinatorMessage): void {
  if (!context.state.storeSeen || message.term <= context.state.term) return;
  const text = `another process leads as ${context.self} in term ${message.term}: two nodes have one name`;
  context.emit({ kind: 'defect', message: text });
  context.change({ nameConflictAt: context.now });
}

/** Time for which a node with the same name is reported after its last term (ms). Two such nodes replace each other every few seconds. */
const namesakeMs = 10_000;

/** Returns a message for the operator if another process has recently led with the name of this node. */
export const describeNameConflict = ({ nameConflictAt, config }: ElectorState, now: Mono): string | undefined =>
  nameConflictAt !== undefined && now - nameConflictAt < namesakeMs
    ? `two nodes have the name ${config.self}; stop one of them, or give it another name`
    : undefined;

export function onMemberAlive(context: StepContext, node: NodeId): void {
  const { live } = context.state;
  if (live.has(node) || live.size >= liveNodesMax) return;
  context.change({ live: new Set(live).add(node) });
}

/** Removes a node that failed or left from the list of live nodes. The report may be wrong, so the strategy decides whether to do more. */
export function onMemberLost(context: StepContext, node: NodeId): void {
  const live = new Set(context.state.live);
  live.delete(node);
  context.change({ live });
  context.candidacy.onMemberLost(context, node);
}
