import { reportBlockingVoters } from './blocking-voters.js';
import type { StepContext } from '../elector/step-context.js';
import { sendTo, sendToOthers } from './messages.js';
import { save } from './save-vote.js';
import type { RaftMessage, RaftState, Vote } from './types.js';
import { calculateMajority } from './voters.js';

type RaftContext = StepContext<RaftState>;

/**
 * Handles the vote that was read from the disk at the start. Before the restart, this node may have promised to support another node. So it
 * does not vote until such a promise would have expired.
 */
export function onVoteLoaded(context: RaftContext, found: Vote | 'empty' | 'corrupt'): void {
  context.change({ bootUntil: context.now + context.t.raft.promiseMs });
  if (found === 'empty' || found === 'corrupt') {
    context.change({ recovery: { reason: found, told: new Map() } });
    return requestRounds(context);
  }
  context.change({ vote: found, durable: found, recovery: undefined });
}

/**
 * Asks the other voters for their stored rounds, because this node could not load its own earlier votes from disk. Repeats the request
 * until enough of them have replied.
 */
export function requestRounds(context: RaftContext): void {
  const { recovery, config } = context.state;
  if (recovery === undefined || recovery.reason === 'unread' || !config.voters.includes(context.self)) return;
  if (recover(context)) return;
  sendToOthers(context, { kind: 'roundRequest' });
  context.setTimer('recover', context.t.raft.recoverEveryMs);
}

export function onRoundRequest(context: RaftContext, { from }: RaftMessage): void {
  const { durable, recovery, saving } = context.state;
  // A round that is not on disk yet can still be lost, so this node does not report it.
  if (saving !== undefined || recovery?.reason === 'unread') return;
  sendTo(context, from, { kind: 'roundReply', round: recovery === undefined ? durable?.round : undefined });
}

export function onRoundReply(
  context: RaftContext,
  { from, round }: Extract<RaftMessage, { kind: 'roundReply' }>,
): void {
  const { recovery, config } = context.state;
  if (recovery === undefined || recovery.reason === 'unread' || !config.voters.includes(from)) return;
  context.change({ recovery: { ...recovery, told: new Map(recovery.told).set(from, round ?? 'forgot') } });
  recover(context);
}

/**
 * Completes the recovery of a voter that lost its votes. Returns false if the voter must wait for more replies. The recovery is complete in
 * three cases:
 * - The vote store is empty and no term was ever granted. So this voter is new, and no votes are lost.
 * - Of n voters with a majority of q, at least n − q + 1 other voters reported their rounds. Every majority in which this voter may have
 *   voted contains at least one of them, so they know the highest round.
 * - All other voters lost their votes too. So no node leads, and earlier votes no longer count.
 * In the last two cases, this voter then votes for itself in a new round. So it cannot vote again in a round in which it may have voted
 * before. In all cases, it does not vote for another node until its earlier promises have expired.
 */
function recover(context: RaftContext): boolean {
  const { recovery, config, term, storeSeen, saving } = context.state;
  if (recovery === undefined || saving !== undefined) return false;
  const known = [...recovery.told.values()].filter((told) => told !== 'forgot');
  const enough = config.voters.length - calculateMajority(config.voters) + 1;
  const fresh = recovery.reason === 'empty' && storeSeen && term === 0 && known.every((round) => round === 0);
  const allHaveForgotten = known.length === 0 && recovery.told.size === config.voters.length - 1;
  if (!fresh && known.length < enough && !(allHaveForgotten && storeSeen)) return false;
  const round = Math.max(term, ...known) + (fresh ? 0 : 1);
  context.clearTimers('recover');
  context.change({ recovery: undefined, bootUntil: context.now + context.t.raft.promiseMs });
  save(context, { round, votedFor: fresh ? undefined : context.self }, { kind: 'nothing' });
  reportBlockingVoters(context);
  return true;
}
