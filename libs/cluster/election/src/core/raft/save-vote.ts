import type { NodeId } from '@das/kernel';
import type { StepContext } from '../elector/step-context.js';
import { replyToHeartbeat, sendTo } from './messages.js';
import type { AfterSave, RaftState, Vote } from './types.js';

type RaftContext = StepContext<RaftState>;

/**
 * Returns whether this node may vote. It must be a voter and know its earlier votes. It does not vote if its list of voters is probably
 * wrong.
 */
export const mayVote = ({ config, recovery, configMismatch }: RaftState): boolean =>
  recovery === undefined && configMismatch === undefined && config.voters.includes(config.self);

export const isSameVote = (a: Vote, b: Vote | undefined): boolean => a.round === b?.round && a.votedFor === b.votedFor;

/**
 * Stores a vote, and acts on it only after that. Otherwise, this node could vote twice in one round after a restart. While a vote is being
 * stored, this node ignores most messages. Their senders repeat them.
 */
export function save(context: RaftContext, vote: Vote, then: AfterSave): void {
  context.change({ vote });
  if (isSameVote(vote, context.state.durable)) return answer(context, then);
  context.change({ saving: { vote, then } });
  context.emit({ kind: 'saveVote', vote });
}

/** Sends the reply to a vote request or a heartbeat. Called when the vote is on disk. */
export function answer(context: RaftContext, then: AfterSave): void {
  const { round } = context.state.vote;
  if (then.kind === 'grant') {
    promise(context, then.to);
    answerVote(context, then.to, round, false, undefined);
  } else if (then.kind === 'replyToHeartbeat') {
    promise(context, then.to);
    replyToHeartbeat(context, then.to, round, then.seq);
  }
}

/** Promises to support only the node `to` for a while. During this time, this node does not vote for another node and does not campaign. */
function promise(context: RaftContext, to: NodeId): void {
  context.change({ promise: { to, until: context.now + context.t.raft.promiseMs } });
  context.waitForLeader();
}

export function answerVote(
  context: RaftContext,
  to: NodeId,
  round: number,
  pre: boolean,
  reason: string | undefined,
): void {
  const { round: highest } = context.state.vote;
  sendTo(context, to, { kind: 'voteReply', round, pre, granted: reason === undefined, highest, reason });
}
