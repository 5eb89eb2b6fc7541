import type { NodeId } from '@das/kernel';
import type { StepContext } from '../elector/step-context.js';
import { requestVotes, returnToFollower, startVote } from './candidate.js';
import { replyToHeartbeat } from './messages.js';
import { answer, answerVote, mayVote, isSameVote, save } from './save-vote.js';
import type { HandOver, RaftMessage, RaftState, Vote } from './types.js';

type RaftContext = StepContext<RaftState>;
type Of<K extends RaftMessage['kind']> = Extract<RaftMessage, { kind: K }>;

/**
 * Handles the reply of the vote store. If saving failed, this node sends no reply and requests no votes. The vote remains in memory, so
 * that this node cannot vote for another candidate in the same round.
 */
export function onVoteSaved(context: RaftContext, vote: Vote, ok: boolean): void {
  const { saving } = context.state;
  if (saving === undefined || !isSameVote(vote, saving.vote)) return;
  context.change({ saving: undefined });
  if (ok) {
    context.change({ durable: vote });
    return saving.then.kind === 'requestVotes'
      ? requestVotes(context, saving.then.handOver)
      : answer(context, saving.then);
  }
  if (saving.then.kind === 'requestVotes') context.change({ phase: 'following' });
  context.waitForLeader();
}

/**
 * Returns the node that this voter supports at the moment: its leader, or the candidate that it voted for. If this node leads with a
 * majority, returns this node.
 */
function getPromisedNode(state: RaftState, now: number): NodeId | undefined {
  if (state.quorumLease !== undefined && now < state.quorumLease.until) return state.config.self;
  return state.promise !== undefined && now < state.promise.until ? state.promise.to : undefined;
}

/**
 * Replies whether this node would vote for the sender. Does not store the round of the request. So a node that can send but cannot receive
 * messages does not increase the round of the other voters again and again.
 */
export function onPreVote(context: RaftContext, { from, round }: Of<'preVote'>): void {
  if (!mayVote(context.state)) return;
  answerVote(context, from, round, true, findObjection(context, from, round, undefined));
}

export function onVote(context: RaftContext, { from, round, handOver }: Of<'vote'>): void {
  if (!mayVote(context.state)) return;
  const reason = findObjection(context, from, round, handOver);
  if (reason !== undefined) return answerVote(context, from, round, false, reason);
  returnToFollower(context);
  save(context, { round, votedFor: from }, { kind: 'grant', to: from });
}

/** Returns a readable reason for rejecting a vote, or undefined if the vote can be given. */
function findObjection(
  context: RaftContext,
  from: NodeId,
  round: number,
  handOver: HandOver | undefined,
): string | undefined {
  const { vote, bootUntil } = context.state;
  const bound = getPromisedNode(context.state, context.now);
  const released = handOver !== undefined && bound === handOver.leader && vote.round === handOver.round;
  const again = round === vote.round && vote.votedFor === from;
  if (round < vote.round) return `knows round ${vote.round}`;
  if (bound !== undefined && bound !== from && !released) return `has promised itself to ${bound}`;
  if (context.now < bootUntil && !again) return 'has just started and waits until its earlier promises expire';
  if (round === vote.round && vote.votedFor !== undefined && !again) return `has no vote left in round ${round}`;
  return undefined;
}

/**
 * Handles a heartbeat of a leader. This node follows the leader in the current or a higher round, even if it voted for another candidate,
 * because a majority supports the leader. Otherwise a candidate that lost the vote would never follow the winner.
 */
export function onHeartbeat(context: RaftContext, { from, round, seq }: Of<'heartbeat'>): void {
  const { vote } = context.state;
  if (round < vote.round) return replyToHeartbeat(context, from, round, seq);
  if (round === vote.round && context.state.quorumLease?.round === round) {
    return context.emit({ kind: 'defect', message: `${from} leads in round ${round}, which is this node's own` });
  }
  returnToFollower(context);
  context.change({ lostBallots: 0, blocked: undefined, graced: false, quietSince: context.now });
  if (!mayVote(context.state)) return context.waitForLeader();
  const next: Vote = round > vote.round ? { round, votedFor: undefined } : vote;
  save(context, next, { kind: 'replyToHeartbeat', to: from, seq });
}

/** Handles the resignation of the leader. If the leader named this node as successor, this node requests votes at once. */
export function onResign(context: RaftContext, { from, round, to }: Of<'resign'>): void {
  const { promise: given, vote } = context.state;
  if (given?.to !== from || round !== vote.round) return;
  context.change({ promise: undefined });
  if (context.state.phase !== 'following') return;
  if (to === context.self) return startVote(context, { leader: from, round });
  const first = to === undefined ? 0 : context.t.damping.successorFirstMs * 2;
  context.setTimer('election', first + context.random(context.t.raft.electionSpreadMs / 4));
}
