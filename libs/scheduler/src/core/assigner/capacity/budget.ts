import { getOpenInput } from '@das/contracts';
import type { CutConfig } from '../part-size.js';
import { countOfferedSlots } from '../slots.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';

/*
 * Limits the rate of parts, because each part costs the leader and the store CPU time. If n attempts are live and each lasts n / rate, they
 * end at this rate (Little's law). While a job fills the cluster, n grows with each part. So the parts end one after the other, not all at
 * once, and a job with few parts keeps short ones.
 */

/** Target duration of a part of an open job with little backlog (ms). Its client waits for each result, and its items can differ widely. */
const openTargetMs = 200;

/** Returns the duration of parts (ms) at which this many attempts use up the budget. */
export const toBudgetMs = (state: AssignerState, attempts: number): number =>
  (1_000 * Math.min(attempts, state.nodes.slots)) / state.config.partsPerSecond;

/** Returns the shortest duration of a new part of the job (ms). A job may use an equal share of the budget, whatever the others use. */
export const getBudgetMs = (state: AssignerState, job: TrackedJob): number =>
  toBudgetMs(state, Math.min(state.nodes.liveAttempts, job.attempts.count * state.jobs.size));

/** A client with seconds of waiting work does not wait for a single result. So a part may take half of the backlog of a slot. */
function getOpenTargetMs(state: AssignerState, job: TrackedJob): number {
  const { record } = job;
  const { msPerItem = 0 } = job.times;
  const backlogMs = ((record.items - record.cut) * msPerItem) / Math.max(1, countOfferedSlots(state, job));
  return Math.max(openTargetMs, backlogMs / 2);
}

/** Returns the settings for the size of the job's next part. No duration is shorter than the budget permits. */
export function getCutConfig(state: AssignerState, job: TrackedJob): CutConfig {
  const { targetMs, leastMs, firstMs } = state.config;
  const budgetMs = getBudgetMs(state, job);
  const wantedMs =
    getOpenInput(job.record.spec) === undefined ? targetMs : Math.min(targetMs, getOpenTargetMs(state, job));
  return {
    ...state.config,
    targetMs: Math.max(wantedMs, budgetMs),
    leastMs: Math.max(leastMs, budgetMs),
    firstMs: Math.max(firstMs, budgetMs),
  };
}
