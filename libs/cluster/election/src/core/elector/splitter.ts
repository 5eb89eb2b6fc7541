import { isBusy, isEligible, recordSplitterHeartbeat, isSplitterAlive, campaignSoon } from './eligibility.js';
import { claim, handOver, stepDown } from './term.js';
import type { StepContext } from './step-context.js';

/** Resigns if the job-splitter of this leader sends no heartbeats. */
export function onSplitterTimer(context: StepContext, late: number): void {
  const { state, now } = context;
  const silentFor = now - (state.splitter?.at ?? -Infinity);
  // Missing heartbeats do not always mean that the job-splitter failed. If the connection is lost, or this process is busy or was suspended,
  // the heartbeats may wait in a queue. On a slow network, they may arrive late. In these cases, this node keeps waiting until the
  // job-splitter has been silent for the duration of a lease.
  const mayBeDelayed = state.isDisconnected || isBusy(state, now) || late > context.t.lateMs || isRenewalSlow(context);
  const grace = mayBeDelayed && silentFor < context.t.leaseMs;
  if (grace) return context.setTimer('splitter', context.t.splitterHeartbeatMs);
  if (!isSplitterAlive(state, now)) return handOver(context, 'splitterSilent');
  context.setTimer('splitter', context.t.splitterHeartbeatMs * context.t.splitterMissesMax - silentFor);
}

/**
 * Returns whether the store is late with its reply to the renewal of this leader's term. In that case, the network is probably slow, so
 * heartbeats may be late for the same reason.
 */
function isRenewalSlow({ state: { renewal }, now, t }: StepContext): boolean {
  return renewal !== undefined && now - renewal.startedAt >= t.splitterHeartbeatMs;
}

export function onSplitterHeartbeat(context: StepContext, epoch: string): void {
  const wasEligible = isEligible(context.state, context.now);
  const instance = recordSplitterHeartbeat(context, epoch);
  if (instance === 'new' && context.state.phase === 'leading') {
    // The previous instance of the job-splitter may still have pending writes. So this node claims the next term, and the store then
    // rejects these writes.
    stepDown(context, 'splitterRestarted');
    return claim(context);
  }
  if (!wasEligible) campaignSoon(context);
}
