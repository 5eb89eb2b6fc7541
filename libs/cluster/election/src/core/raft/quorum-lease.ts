import type { StepContext } from '../elector/step-context.js';
import { sendToOthers } from './messages.js';
import type { QuorumLease, RaftState } from './types.js';
import { calculateMajority } from './voters.js';

type RaftContext = StepContext<RaftState>;

/** Sends a heartbeat to all voters and records the time. The quorum lease counts from this time, not from the time of the replies. */
export function sendHeartbeat(context: RaftContext): void {
  const { quorumLease } = context.state;
  if (quorumLease === undefined) return;
  const seq = quorumLease.seq + 1;
  const tooOld = context.now - context.t.raft.promiseMs;
  const sent = new Map([...quorumLease.sent].filter(([, at]) => at > tooOld)).set(seq, context.now);
  extendQuorumLease(context, { ...quorumLease, seq, sent });
  sendToOthers(context, { kind: 'heartbeat', round: quorumLease.round, seq });
  context.setTimer('quorum', context.t.heartbeatMs / 2);
}

/**
 * Sends a heartbeat every `heartbeatMs`. If no majority has replied to the last heartbeat, sends the next one after half of `heartbeatMs`.
 * So a few lost messages do not end the quorum lease.
 */
export function onHeartbeatTimer(context: RaftContext): void {
  const { quorumLease } = context.state;
  if (quorumLease === undefined) return;
  const last = quorumLease.sent.get(quorumLease.seq) ?? -Infinity;
  const replied = getSupportTime(context, quorumLease) >= last;
  if (context.now - last >= context.t.heartbeatMs || !replied) return sendHeartbeat(context);
  context.setTimer('quorum', context.t.heartbeatMs / 2);
}

/**
 * Extends the quorum lease. The lease counts from the time at which this node sent the newest heartbeat that a majority has acknowledged.
 */
export function extendQuorumLease(context: RaftContext, quorumLease: QuorumLease): void {
  const until = getSupportTime(context, quorumLease) + context.t.raft.quorumLeaseMs;
  context.change({ quorumLease: { ...quorumLease, until: Math.max(quorumLease.until, until) } });
}

/** Returns the time at which this node sent the newest heartbeat that a majority has acknowledged. This node is part of the majority. */
function getSupportTime(context: RaftContext, quorumLease: QuorumLease): number {
  const { voters } = context.state.config;
  const times = voters.map((node) =>
    node === context.self ? context.now : (quorumLease.replied.get(node) ?? -Infinity),
  );
  return times.sort((a, b) => b - a)[calculateMajority(voters) - 1] ?? -Infinity;
}
