import { isEligible } from '../elector/eligibility.js';
import { claim, stepDown } from '../elector/term.js';
import type { StepContext } from '../elector/step-context.js';
import { reportBlockingVoters } from './blocking-voters.js';
import { sendTo } from './messages.js';
import { sendHeartbeat } from './quorum-lease.js';
import { mayVote, save } from './save-vote.js';
import { type Ballot, type HandOver, type RaftMessage, type RaftState, roundMax } from './types.js';

import { calculateMajority } from './voters.js';

type RaftContext = StepContext<RaftState>;
type Reply = Extract<RaftMessage, { kind: 'voteReply' }>;

/**
 * Starts a campaign, because no leader has sent a heartbeat in time. Before this node starts a new round, it asks the voters whether they
 * would vote for it (pre-vote).
 */
export function campaign(context: RaftContext): void {
  const { state, now } = context;
  if (!state.config.voters.includes(context.self)) return context.waitForLeader();
  if (!mayVote(state)) {
    reportBlockingVoters(context);
    return context.waitForLeader();
  }
  const bound = Math.max(state.bootUntil, state.promise?.until ?? -Infinity);
  if (state.saving !== undefined || now < bound || state.vote.round >= roundMax - 1) return context.waitForLeader();
  open(context, { kind: 'pre', round: state.vote.round + 1, handOver: undefined });
}

/** Starts a new round. This node first stores its vote for itself, and then requests the other votes. */
export function startVote(context: RaftContext, handOver: HandOver | undefined): void {
  const { state } = context;
  if (!mayVote(state) || state.saving !== undefined || !isEligible(state, context.now)) return giveUp(context);
  context.clearTimers('election', 'ballot');
  context.change({ ballot: undefined, phase: 'awaiting' });
  save(context, { round: state.vote.round + 1, votedFor: context.self }, { kind: 'requestVotes', handOver });
}

/** Requests votes from the other voters. Called when this node's own vote is on disk. */
export function requestVotes(context: RaftContext, handOver: HandOver | undefined): void {
  if (context.state.phase !== 'awaiting' || !isEligible(context.state, context.now)) return giveUp(context);
  open(context, { kind: 'vote', round: context.state.vote.round, handOver });
}

function open(context: RaftContext, ballot: Pick<Ballot, 'kind' | 'round' | 'handOver'>): void {
  context.clearTimers('election');
  context.change({ phase: ballot.kind === 'pre' ? 'calling' : 'awaiting' });
  context.change({
    ballot: { ...ballot, startedAt: context.now, granted: new Set([context.self]), refused: new Map() },
  });
  ask(context);
  countVotes(context);
}

/** Sends the vote request to all voters that have not replied to it. */
function ask(context: RaftContext): void {
  const { ballot, config } = context.state;
  if (ballot === undefined) return;
  const { kind, round, handOver } = ballot;
  for (const to of config.voters) {
    if (ballot.granted.has(to) || ballot.refused.has(to)) continue;
    sendTo(context, to, kind === 'pre' ? { kind: 'preVote', round } : { kind: 'vote', round, handOver });
  }
  context.setTimer('ballot', context.t.raft.ballotRepeatMs);
}

export function onBallotTimer(context: RaftContext): void {
  const { ballot } = context.state;
  if (ballot === undefined) return;
  if (context.now - ballot.startedAt < context.t.raft.ballotMs) return ask(context);
  context.change({ lostBallots: context.state.lostBallots + 1 });
  reportBlockingVoters(context);
  giveUp(context);
}

/**
 * Handles the reply of a voter. The reply counts only until the ballot expires by this node's clock. Otherwise a node that was suspended
 * could win with votes that are no longer valid.
 */
export function onVoteReply(context: RaftContext, reply: Reply): void {
  const { ballot, vote } = context.state;
  if (!reply.granted && reply.highest > vote.round) return followRound(context, reply.highest);
  const current = ballot !== undefined && ballot.round === reply.round && (ballot.kind === 'pre') === reply.pre;
  if (!current || context.now - ballot.startedAt >= context.t.raft.ballotMs) return;
  if (!context.state.config.voters.includes(reply.from)) return;
  if (!reply.granted) {
    const refused = new Map(ballot.refused).set(reply.from, reply.reason ?? 'refuses');
    return context.change({ ballot: { ...ballot, refused } });
  }
  context.change({ ballot: { ...ballot, granted: new Set(ballot.granted).add(reply.from) } });
  countVotes(context);
}

function countVotes(context: RaftContext): void {
  const { ballot, config } = context.state;
  if (ballot === undefined || ballot.granted.size < calculateMajority(config.voters)) return;
  if (ballot.kind === 'pre') return startVote(context, undefined);
  context.clearTimers('ballot');
  const replied = new Map([...ballot.granted].map((node) => [node, ballot.startedAt]));
  const until = ballot.startedAt + context.t.raft.quorumLeaseMs;
  context.change({ ballot: undefined, promise: undefined, lostBallots: 0, blocked: undefined });
  context.change({ quorumLease: { round: ballot.round, until, seq: 0, sent: new Map(), replied } });
  sendHeartbeat(context);
  claim(context);
}

/** Ends the campaign of this node, because another node knows a higher round. Stores that round without a vote. */
export function followRound(context: RaftContext, round: number): void {
  if (context.state.saving !== undefined) return;
  giveUp(context);
  if (round < roundMax && mayVote(context.state)) save(context, { round, votedFor: undefined }, { kind: 'nothing' });
}

/** Ends the current ballot. Replies to it are ignored from now on. */
export function dropBallot(context: RaftContext): void {
  const { saving } = context.state;
  context.clearTimers('ballot');
  context.change({ ballot: undefined });
  if (saving?.then.kind === 'requestVotes') context.change({ saving: { ...saving, then: { kind: 'nothing' } } });
}

/** Stops this node's campaign or leadership, because another node leads, got this node's vote, or knows a higher round. */
export function returnToFollower(context: RaftContext): void {
  dropBallot(context);
  stepDown(context, 'quorumLost');
  context.candidacy.release(context, undefined);
  context.change({ phase: 'following' });
  context.waitForLeader();
}

function giveUp(context: RaftContext): void {
  dropBallot(context);
  if (context.state.phase === 'calling' || context.state.phase === 'awaiting') context.change({ phase: 'following' });
  if (context.state.phase === 'following') context.waitForLeader();
}
