import type { NodeId } from '@das/kernel';
import { isDeferring } from '../elector/eligibility.js';
import { createStrategy } from '../elector/elector.js';
import type { StepContext, StrategyEvent, StrategyHooks } from '../elector/step-context.js';
import { findHighestRanked } from '../rank.js';
import type { AddressedMessage } from '../types.js';
import type { TimerKind } from '../state.js';
import { campaign, dropBallot, followRound, onBallotTimer, onVoteReply, returnToFollower } from './candidate.js';
import { sendToOthers } from './messages.js';
import { compareVoterLists, describeMismatch, hasSameVoters } from './lists.js';
import { extendQuorumLease, onHeartbeatTimer } from './quorum-lease.js';
import { requestRounds, onRoundRequest, onRoundReply, onVoteLoaded } from './recovery.js';
import { roundMax, type RaftMessage, type RaftState } from './types.js';
import { onHeartbeat, onPreVote, onResign, onVote, onVoteSaved } from './voter.js';

/**
 * Handles a voter's reply to a heartbeat. If the voter knows a higher round, this node stops leading. Otherwise the reply extends the
 * quorum lease of this node.
 */
function onHeartbeatReply(
  context: StepContext<RaftState>,
  reply: Extract<RaftMessage, { kind: 'heartbeatReply' }>,
): void {
  const { quorumLease, vote, config } = context.state;
  if (reply.highest > vote.round) {
    returnToFollower(context);
    return followRound(context, reply.highest);
  }
  const sentAt = quorumLease?.round === reply.round ? quorumLease.sent.get(reply.seq) : undefined;
  if (quorumLease === undefined || sentAt === undefined || !config.voters.includes(reply.from)) return;
  const newest = Math.max(sentAt, quorumLease.replied.get(reply.from) ?? -Infinity);
  extendQuorumLease(context, { ...quorumLease, replied: new Map(quorumLease.replied).set(reply.from, newest) });
}

type RaftContext = StepContext<RaftState>;

const raftKinds = [
  'preVote',
  'vote',
  'voteReply',
  'heartbeat',
  'heartbeatReply',
  'resign',
  'roundRequest',
  'roundReply',
] as const;
const isRaft = (message: AddressedMessage): message is RaftMessage =>
  (raftKinds as readonly string[]).includes(message.kind);

function onMessage(context: RaftContext, message: AddressedMessage): void {
  if (!isRaft(message) || message.from === context.self || !isAcceptable(context, message)) return;
  // While a vote is being stored, this node ignores most messages. Their senders repeat them.
  const busy = context.state.saving !== undefined && message.kind !== 'heartbeatReply' && message.kind !== 'roundReply';
  if (!busy) dispatch(context, message);
}

function dispatch(context: RaftContext, message: RaftMessage): void {
  switch (message.kind) {
    case 'preVote':
      return onPreVote(context, message);
    case 'vote':
      return onVote(context, message);
    case 'voteReply':
      return onVoteReply(context, message);
    case 'heartbeat':
      return onHeartbeat(context, message);
    case 'heartbeatReply':
      return onHeartbeatReply(context, message);
    case 'resign':
      return onResign(context, message);
    case 'roundRequest':
      return onRoundRequest(context, message);
    case 'roundReply':
      return onRoundReply(context, message);
  }
}

/**
 * Returns whether to handle a message. Its sender must be a voter with the same list of voters. Its round must be lower than the last
 * possible round, so that another round can follow.
 */
function isAcceptable(context: RaftContext, message: RaftMessage): boolean {
  const { config } = context.state;
  if (!config.voters.includes(message.from)) return false;
  const rounds = [message, 'highest' in message ? { round: message.highest } : message];
  const areValid = rounds.every(
    (m) =>
      !('round' in m) || m.round === undefined || (Number.isSafeInteger(m.round) && m.round >= 0 && m.round < roundMax),
  );
  if (!areValid) return false;
  return hasSameVoters(context, message);
}

function onTimer(context: RaftContext, timer: TimerKind): void {
  if (timer === 'ballot') onBallotTimer(context);
  else if (timer === 'quorum') onHeartbeatTimer(context);
  else if (timer === 'recover') requestRounds(context);
}

function onReplied(context: RaftContext, event: StrategyEvent): void {
  if (event.kind === 'voteLoaded') onVoteLoaded(context, event.vote);
  else if (event.kind === 'voteSaved') onVoteSaved(context, event.vote, event.ok);
}

/**
 * Announces that this leader resigns from its round. The voters can then vote at once. Otherwise they would support no other node until
 * their promises to this leader expire.
 */
function release(context: RaftContext, to: NodeId | undefined): void {
  const { quorumLease } = context.state;
  dropBallot(context);
  context.clearTimers('quorum');
  context.change({ quorumLease: undefined });
  if (quorumLease !== undefined) sendToOthers(context, { kind: 'resign', round: quorumLease.round, to });
}

/**
 * Returns the successor of this leader: the highest-ranked voter that replied recently. Such a voter can be reached, and can probably reach
 * the other voters.
 */
function findSuccessor(context: RaftContext): NodeId | undefined {
  const { quorumLease } = context.state;
  if (quorumLease === undefined) return undefined;
  const recent = context.now - context.t.heartbeatMs * 2;
  const near = [...quorumLease.replied].filter(([, at]) => at >= recent).map(([node]) => node);
  return findHighestRanked(context.state, near);
}

/**
 * The votes of Raft, combined with a store that grants terms. A majority of the configured voters decides which node campaigns. Each vote
 * has a number, the round, which is independent of the term.
 * Sources: Ongaro's thesis, chapters 3, 4.2.3 (disruptive servers), 9.6 (pre-vote), 6.4.1 (leases) and 3.10 (hand-over). etcd raft also
 * rejects votes while a leader has a lease.
 * There is no replicated log, so voters do not check whether a candidate has all log entries.
 */
export const raft = createStrategy<RaftState>({
  name: 'raft',
  canLead: ({ config }, node) => config.voters.includes(node),
  createState: (elector) => ({
    ...elector,
    vote: { round: 0, votedFor: undefined },
    durable: undefined,
    saving: undefined,
    promise: undefined,
    bootUntil: Infinity,
    recovery: { reason: 'unread', told: new Map() },
    ballot: undefined,
    quorumLease: undefined,
    blocked: undefined,
    lostBallots: 0,
    strangers: new Map(),
    agreed: new Set(),
    configMismatch: undefined,
  }),
  onStarted: (context) => context.emit({ kind: 'loadVote' }),
  chooseTimeoutMs: (context) => {
    const { electionMs, electionSpreadMs } = context.t.raft;
    const last = isDeferring(context.state, context.now) ? electionSpreadMs : 0;
    return electionMs + last + context.random(electionSpreadMs);
  },
  campaign,
  onMessage,
  onTimer,
  onReplied,
  onMemberLost: () => undefined,
  onLeaderAccepted: (context, leader, voters) => {
    dropBallot(context);
    context.change({ lostBallots: 0, blocked: undefined });
    if (voters !== undefined) compareVoterLists(context, leader, voters);
  },
  onBecameLeader: dropBallot,
  // Ignores Coordinator messages about a resignation. This strategy uses the message `resign` instead, because that message also contains
  // the round.
  onLeaderResigned: () => undefined,
  getQuorumLeaseUntil: (state) => state.quorumLease?.until ?? -Infinity,
  release,
  findSuccessor,
  describeBlockingVoters: (state) => state.blocked,
  describeMismatch,
} satisfies StrategyHooks<RaftState>);
