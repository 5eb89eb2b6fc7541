import { getBackoffMs } from '@das/kernel';
import { isBusy, unhealthyScore } from './eligibility.js';
import { handOver } from './term.js';
import type { StepContext } from './step-context.js';

/**
 * Returns the minimum time for which a leader must lead before it may hand over to another node. The time doubles with each recent change
 * of leader.
 */
function calculateMinTenureMs(context: StepContext): number {
  const { tenureMs, tenureMaxMs, windowMs } = context.t.damping;
  const recent = context.state.changes.filter((at) => context.now - at < windowMs).length;
  return getBackoffMs(tenureMs, Math.max(0, recent - 1), tenureMaxMs);
}

/** Returns whether this leader has led for long enough to hand over. */
export function canYieldLeadership(context: StepContext): boolean {
  const { tenure } = context.state;
  return tenure !== undefined && context.now - tenure.since >= calculateMinTenureMs(context);
}

/**
 * Resigns if this leader has a bad network, has led for long enough, and other nodes are alive. A busy leader stays, because its load also
 * worsens its health score, and the next leader would get the same load.
 */
export function resignIfUnhealthy(context: StepContext): void {
  const others = [...context.state.live].some((node) => node !== context.self);
  const hasBadNetwork = context.state.health.score >= unhealthyScore && !isBusy(context.state, context.now);
  if (others && hasBadNetwork && canYieldLeadership(context)) handOver(context, 'unhealthy');
}
