import type { NodeId } from '@das/kernel';
import { listCompetingNodes } from '../elector/candidates.js';
import { isEligible, isDeferring } from '../elector/eligibility.js';
import { announce, claim, getLeaderHint, withdraw } from '../elector/term.js';
import type { StepContext } from '../elector/step-context.js';
import { outranks } from '../rank.js';
import { recordChallenger } from './preemption.js';
import type { BullyMessage, BullyState } from './types.js';

type Of<K extends BullyMessage['kind']> = Extract<BullyMessage, { kind: K }>;

/**
 * Number of times that this node sends the message Election while it waits for replies. With only one message, this node could replace a
 * healthy leader if that message was lost.
 */
const askedTimes = 3;

/** Starts an election: asks all nodes that may object to this node as leader. If there is no such node, claims a term at once. */
export function callElection(context: StepContext<BullyState>): void {
  context.clearTimers('election', 'ok', 'askAgain', 'coordinator');
  context.change({ graced: false });
  if (!isEligible(context.state, context.now)) return withdraw(context);
  const asked = listObjectors(context);
  if (asked.length === 0) return claimAsWinner(context);
  const rounds = context.state.rounds + 1;
  const round = `${context.state.config.instance}.${rounds}`;
  context.change({ phase: 'calling', rounds, election: { round, asked: new Set(asked), objected: new Set() } });
  sendElection(context);
  context.setTimer('ok', context.t.okWaitMs);
}

/** Claims a term at once, because no node objects. */
export function claimAsWinner(context: StepContext<BullyState>): void {
  context.clearTimers('ok', 'askAgain', 'coordinator');
  context.change({ election: undefined });
  claim(context);
}

/** Sends the message Election to all nodes that may object. Repeats the message, because messages may be lost. */
export function sendElection(context: StepContext<BullyState>): void {
  const { election, phase } = context.state;
  if (election === undefined || phase !== 'calling') return;
  const message = { kind: 'election', from: context.self, round: election.round } as const;
  const adjusted = isDeferring(context.state, context.now) ? { ...message, yields: true } : message;
  for (const to of election.asked) context.emit({ kind: 'send', to, message: adjusted });
  context.setTimer('askAgain', Math.ceil(context.t.okWaitMs / askedTimes));
}

/**
 * Returns the nodes that may object to this node as leader: its rivals of higher rank, and the holder of the current term. The holder
 * may object whatever its rank, because it may still lead although its messages do not arrive here. If this node is unhealthy or has often
 * lost the leadership, all its rivals may object.
 */
function listObjectors(context: StepContext<BullyState>): NodeId[] {
  const { live, ignored, holder, termOver, config } = context.state;
  const lowest = isDeferring(context.state, context.now);
  const competitors = listCompetingNodes(context);
  const canObject = (node: NodeId): boolean =>
    node !== context.self &&
    context.now >= (ignored.get(node) ?? -Infinity) &&
    ((competitors.has(node) && (lowest || outranks(node, context.self, config.priorities))) ||
      (node === holder && !termOver));
  return [...live].filter(canObject);
}

/**
 * Handles the message Election: its sender wants to lead. This node replies if it rejects the sender as leader, or if it knows another
 * leader. No reply means agreement.
 */
export function onElection(context: StepContext<BullyState>, message: Of<'election'>): void {
  const { from, round } = message;
  if (from === context.self) return;
  if (message.preempt === true) return recordChallenger(context, from);
  const leader = getLeaderHint(context);
  if (leader !== undefined && leader.node !== from) {
    context.emit({ kind: 'send', to: from, message: { kind: 'ok', from: context.self, round, leader } });
    return announce(context);
  }
  const higher = message.yields === true || outranks(context.self, from, context.state.config.priorities);
  // A node that is unhealthy or has often lost the leadership never rejects another node as leader. Otherwise, two such nodes would wait
  // for each other.
  if (!higher || isDeferring(context.state, context.now) || !isEligible(context.state, context.now)) return;
  context.emit({ kind: 'send', to: from, message: { kind: 'ok', from: context.self, round } });
  if (context.state.phase === 'following') callElection(context);
}

/**
 * Handles the message OK: the sender rejects this node as leader, or names the current leader. Replies to earlier elections are ignored.
 */
export function onOk(context: StepContext<BullyState>, message: Of<'ok'>): void {
  const { election, phase } = context.state;
  if (election?.round !== message.round || !election.asked.has(message.from)) return;
  const { leader } = message;
  if (leader !== undefined) {
    // The sender may name a leader whose term has already ended.
    const isTermEnded =
      leader.term < context.state.term || (leader.term === context.state.term && context.state.termOver);
    if (isTermEnded || leader.node === context.self) return;
    context.learnTerm(leader.term, leader.node);
    return withdraw(context);
  }
  context.change({ election: { ...election, objected: new Set(election.objected).add(message.from) } });
  if (phase !== 'calling') return;
  context.clearTimers('ok', 'askAgain');
  context.change({ phase: 'awaiting' });
  context.setTimer('coordinator', context.t.coordinatorWaitMs);
}

/**
 * Starts a new election, because other nodes rejected this node as leader, but none of them became leader in time. These nodes can reply,
 * but probably cannot lead. So this node does not send them the message Election again for `ignoreMs`.
 */
export function onNoCoordinator(context: StepContext<BullyState>): void {
  const until = context.now + context.t.ignoreMs;
  const ignored = new Map([...context.state.ignored].filter(([, end]) => end > context.now));
  for (const node of context.state.election?.objected ?? []) ignored.set(node, until);
  context.change({ ignored });
  callElection(context);
}

/** Stops waiting for a node that failed or left. If this node then waits for no other node, it starts a new election. */
export function stopAwaitingNode(context: StepContext<BullyState>, node: NodeId): void {
  const { election, phase } = context.state;
  if (election === undefined || !election.asked.has(node)) return;
  const asked = new Set(election.asked);
  const objected = new Set(election.objected);
  asked.delete(node);
  objected.delete(node);
  context.change({ election: { ...election, asked, objected } });
  const waitsFor = phase === 'awaiting' ? objected : asked;
  if (waitsFor.size === 0) callElection(context);
}
