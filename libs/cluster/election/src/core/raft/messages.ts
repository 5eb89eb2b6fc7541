import type { NodeId } from '@das/kernel';
import type { StepContext } from '../elector/step-context.js';
import type { RaftMessage, RaftState } from './types.js';
import { hashVoters } from './voters.js';

type Body<M> = M extends unknown ? Omit<M, 'from' | 'voters'> : never;

/** Adds the sender and its list of voters to a message. */
export function sendTo(context: StepContext<RaftState>, to: NodeId, body: Body<RaftMessage>): void {
  const { self, voters } = context.state.config;
  const message = { ...body, from: self, voters: hashVoters(voters), list: voters } as RaftMessage;
  context.emit({ kind: 'send', to, message });
}

export function sendToOthers(context: StepContext<RaftState>, body: Body<RaftMessage>): void {
  for (const to of context.state.config.voters) if (to !== context.self) sendTo(context, to, body);
}

/**
 * Replies to a heartbeat with the highest round that this node knows. If this is higher than the leader's `round`, the leader must stop
 * leading.
 */
export function replyToHeartbeat(context: StepContext<RaftState>, to: NodeId, round: number, seq: number): void {
  sendTo(context, to, { kind: 'heartbeatReply', round, seq, highest: context.state.vote.round });
}
