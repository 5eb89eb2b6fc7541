import type { NodeId } from '@das/kernel';
import { isCandidate } from '../elector/candidates.js';
import { canYieldLeadership } from '../elector/yield-leadership.js';
import { isEligible, isDeferring } from '../elector/eligibility.js';
import { handOver } from '../elector/term.js';
import type { StepContext } from '../elector/step-context.js';
import { outranks } from '../rank.js';
import type { BullyState } from './types.js';

/** Interval at which a node repeats its request to take over from a lower-ranked leader (ms). */
const askEveryMs = 1_000;

/** Handles a Coordinator message. If this node is a candidate, outranks the leader and has been eligible for long enough, it requests the leadership. */
export function onOutrankedLeader(context: StepContext<BullyState>, leader: NodeId): void {
  const { config, outranksSince } = context.state;
  const better =
    config.preempt &&
    outranks(context.self, leader, config.priorities) &&
    isEligible(context.state, context.now) &&
    !isDeferring(context.state, context.now) &&
    isCandidate(context);
  if (!better) return context.change({ outranksSince: undefined });
  const since = outranksSince?.leader === leader ? outranksSince : { leader, at: context.now, askedAt: undefined };
  const due =
    context.now - since.at >= context.t.damping.eligibleMs && context.now - (since.askedAt ?? -Infinity) >= askEveryMs;
  context.change({ outranksSince: due ? { ...since, askedAt: context.now } : since });
  if (!due) return;
  const round = `${config.instance}.preempt`;
  context.emit({ kind: 'send', to: leader, message: { kind: 'election', from: context.self, round, preempt: true } });
}

/**
 * Handles a request for the leadership from a higher-ranked node. This leader does not resign at once. It first waits for `collectMs`,
 * because a node of even higher rank may request the leadership too.
 */
export function recordChallenger(context: StepContext<BullyState>, from: NodeId): void {
  const { tenure, config, live, askers } = context.state;
  const higher = outranks(from, context.self, config.priorities) && live.has(from);
  if (tenure === undefined || !config.preempt || !higher || !canYieldLeadership(context)) return;
  context.change({ askers: new Map(askers).set(from, context.now) });
  if (context.state.deadlines.handOver === undefined) context.setTimer('handOver', context.t.damping.collectMs);
}

/** Hands the leadership over to the highest-ranked node that requested it. */
export function yieldLeadership(context: StepContext<BullyState>): void {
  const { askers, config, live } = context.state;
  context.change({ askers: new Map() });
  const [highest] = [...askers.keys()]
    .filter((node) => live.has(node))
    .sort((a, b) => (outranks(a, b, config.priorities) ? -1 : 1));
  if (highest !== undefined) handOver(context, 'preempted', highest);
}
