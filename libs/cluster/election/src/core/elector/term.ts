import type { StepDownReason } from '@das/contracts';
import { type NodeId, getBackoffMs } from '@das/kernel';
import type { ElectionEvent } from '../types.js';
import type { Mono, ElectorState } from '../state.js';
import { isBusy, isEligible, noteDemotion } from './eligibility.js';
import type { StepContext } from './step-context.js';

type Of<K extends ElectionEvent['kind']> = Extract<ElectionEvent, { kind: K }>;

/**
 * Maximum number of consecutive claims. If the store rejects the first claim, its reply contains the current term, and the second claim
 * requests the next term. If the store rejects the second claim too, another node has claimed that term first.
 */
const triesMax = 2;

/** Requests the next term from the store. Only one claim is pending at a time. Its reply decides whether this node leads. */
export function claim(context: StepContext, tries = 1): void {
  const { splitter, term, termOver, holder } = context.state;
  context.clearTimers('election');
  if (splitter === undefined || !isEligible(context.state, context.now)) return withdraw(context);
  context.change({ phase: 'claiming' });
  if (context.state.claim !== undefined) return;
  context.change({ claim: { above: term, startedAt: context.now, epoch: splitter.epoch, tries } });
  const ifExpired = context.candidacy.waitsForExpiry === true && !termOver && holder !== context.self;
  context.emit({ kind: 'claimTerm', above: term, ...(ifExpired && { ifExpired }) });
}

/**
 * Handles the store's reply to a claim. A node can become leader only through this reply. If the store granted the term, the node can
 * become leader even if it has stopped its campaign since the claim.
 */
export function onTermClaimed(context: StepContext, event: Of<'termClaimed'>): void {
  const claimed = context.state.claim;
  if (claimed === undefined || claimed.above !== event.above) return;
  context.change({ claim: undefined, storeAwayUntil: context.now, storeSeen: true });
  const holder = event.granted ? context.self : event.leader;
  const isNewTerm = event.term > context.state.term;
  context.learnTerm(event.term, holder);
  if (event.granted && isNewTerm) return startTerm(context, claimed, event.term);
  if (context.state.phase !== 'claiming') return;
  // The claim was rejected. This node claims the next term in two cases:
  // - The store names this node as leader. The store granted the term to an earlier claim whose reply was lost, or to a previous run of
  //   this node. Writes of that term may still be pending, so this node does not use it.
  // - This node has a valid quorum lease (`raft`). So the leader that the store names has lost its quorum lease.
  const again = event.leader === context.self || Number.isFinite(context.candidacy.getQuorumLeaseUntil(context.state));
  if (again && claimed.tries < triesMax) return claim(context, claimed.tries + 1);
  // A rejection is no failure for a node that waits for the expiry. A growing delay would only postpone the next leader.
  const delayMs = context.candidacy.waitsForExpiry === true ? context.random(context.t.spreadMs) : backOff(context);
  followSoon(context, context.t.coordinatorWaitMs + delayMs);
}

function startTerm(context: StepContext, claimed: { startedAt: Mono; epoch: string }, term: number): void {
  const leaseUntil = claimed.startedAt + context.t.leaseMs;
  // If the reply came too late or this node can no longer lead, it announces its resignation, so that other nodes do not wait for it.
  const isLate = context.now >= Math.min(leaseUntil, context.candidacy.getQuorumLeaseUntil(context.state));
  if (isLate || !isEligible(context.state, context.now)) {
    context.change({ termOver: true });
    context.emit({ kind: 'announce', term, resigned: true, trustUntil: context.now, epoch: undefined });
    if (context.state.phase !== 'stopped') followSoon(context, backOff(context));
    return;
  }
  if (context.state.splitter?.epoch !== claimed.epoch) return claim(context);
  context.clearTimers('election');
  context.candidacy.onBecameLeader(context);
  context.change({ phase: 'leading', heard: undefined, renewal: undefined });
  context.change({ tenure: { term, since: context.now, leaseUntil, epoch: claimed.epoch } });
  context.emit({ kind: 'steppedUp', term });
  announce(context);
  context.setTimer('renew', context.t.renewEveryMs);
  context.setTimer('lease', leaseUntil - context.now);
  context.setTimer('splitter', context.t.splitterHeartbeatMs * context.t.splitterMissesMax);
}

/** Sends a Coordinator message at once, and repeats it every `heartbeatMs`. */
export function announce(context: StepContext): void {
  const { tenure } = context.state;
  if (tenure === undefined) return;
  const { term, epoch } = tenure;
  const trustUntil = Math.min(tenure.leaseUntil, context.candidacy.getQuorumLeaseUntil(context.state));
  const load = isBusy(context.state, context.now) && { lagMs: Math.round(context.state.health.peakLagMs) };
  context.emit({ kind: 'announce', term, resigned: false, trustUntil, epoch, ...load });
  context.setTimer('heartbeat', context.t.heartbeatMs);
}

/**
 * Handles a claim of a term that got no reply. The store may have granted the term anyway. In that case, it rejects the next claim of this
 * node, and names this node as leader.
 */
export function onClaimFailed(context: StepContext, above: number): void {
  if (context.state.claim?.above !== above) return;
  context.change({ claim: undefined });
  const wait = backOff(context);
  context.change({ storeAwayUntil: context.now + wait });
  if (context.state.phase === 'claiming') followSoon(context, wait);
}

/** Renews the leader's lease in the store, unless a renewal is pending. */
export function renew(context: StepContext): void {
  const { tenure, renewal } = context.state;
  if (tenure === undefined || renewal !== undefined) return;
  context.change({ renewal: { term: tenure.term, startedAt: context.now } });
  context.emit({ kind: 'renewTerm', term: tenure.term });
  context.setTimer('renew', context.t.renewEveryMs);
}

export function onRenewed(context: StepContext, event: Of<'renewed'>): void {
  const { renewal, tenure } = context.state;
  context.learnTerm(event.term, event.leader);
  if (tenure === undefined || renewal?.term !== event.asked) return;
  context.change({ renewal: undefined });
  if (!event.held) return stepDown(context, 'notHeld');
  // The lease counts from the start of the request. The store confirmed the term at an unknown moment between the start and now, so only
  // the start is safe.
  const leaseUntil = Math.max(tenure.leaseUntil, renewal.startedAt + context.t.leaseMs);
  context.change({ tenure: { ...tenure, leaseUntil }, failures: 0 });
  context.setTimer('lease', leaseUntil - context.now);
  // If the last renewal took longer than the interval between renewals, start the next one at once.
  context.setTimer('renew', Math.max(0, renewal.startedAt + context.t.renewEveryMs - context.now));
}

export function onRenewFailed(context: StepContext, asked: number): void {
  if (context.state.renewal?.term !== asked) return;
  context.change({ renewal: undefined });
  context.setTimer('renew', context.t.renewRetryMs);
}

/**
 * If a leader steps down for one of these reasons, its node probably has a problem. If this happens several times, the other nodes are
 * preferred as leader.
 */
const demotions: readonly StepDownReason[] = ['leaseLost', 'quorumLost', 'splitterSilent', 'unhealthy'];

/**
 * Stops leading, announces the resignation, and waits before the next campaign. If the reason is `splitterRestarted`, this node announces
 * nothing, because it claims the next term at once.
 */
export function stepDown(context: StepContext, reason: StepDownReason, to?: NodeId): void {
  const { tenure } = context.state;
  if (tenure === undefined) return;
  context.clearTimers('heartbeat', 'renew', 'lease', 'splitter');
  context.change({ tenure: undefined, renewal: undefined, phase: 'following', quietSince: context.now });
  context.emit({ kind: 'steppedDown', term: tenure.term, reason });
  if (reason === 'splitterRestarted') return;
  if (demotions.includes(reason)) noteDemotion(context);
  if (context.state.term === tenure.term) context.change({ termOver: true });
  context.emit({
    kind: 'announce',
    term: tenure.term,
    resigned: true,
    trustUntil: context.now,
    epoch: undefined,
    to,
    reason,
  });
  context.candidacy.release(context, to);
  if (reason !== 'leaseLost') return context.waitForLeader();
  const wait = backOff(context);
  context.change({ storeAwayUntil: context.now + wait });
  context.setTimer('election', wait);
}

/** Resigns voluntarily. `to` should lead next (default: the successor that the strategy chooses). */
export function handOver(context: StepContext, reason: StepDownReason, to?: NodeId): void {
  stepDown(context, reason, to ?? context.candidacy.findSuccessor(context));
}

/** Stops the campaign of this node, because it cannot lead now, and waits for another leader. */
export function withdraw(context: StepContext): void {
  context.change({ phase: 'following' });
  context.candidacy.release(context, undefined);
  context.waitForLeader();
}

/** Stops the campaign and tries again later. */
function followSoon(context: StepContext, afterMs: number): void {
  context.change({ phase: 'following' });
  context.candidacy.release(context, undefined);
  context.setTimer('election', afterMs);
}

/** Returns the delay before the next campaign: 300 ms, 600 ms, … up to 2 s, plus a random part of up to half of this value. */
function backOff(context: StepContext): number {
  const base = getBackoffMs(context.t.backoffMs, context.state.failures, context.t.backoffMaxMs);
  context.change({ failures: context.state.failures + 1 });
  return base + context.random(base / 2);
}

/** Returns the leader that this node names in its reply if another node calls an election. */
export function getLeaderHint(context: StepContext): { node: NodeId; term: number } | undefined {
  const { tenure, heard } = context.state;
  if (tenure !== undefined) return { node: context.self, term: tenure.term };
  if (heard === undefined || context.now - heard.at >= context.t.leaderFreshMs) return undefined;
  return { node: heard.node, term: heard.term };
}

/** Returns the time until which a leader may act. Both the store's lease and the strategy's lease must be valid. */
export const getTrustedUntil = (state: ElectorState, quorumLeaseUntil: Mono): Mono =>
  Math.min(state.tenure?.leaseUntil ?? -Infinity, quorumLeaseUntil);
