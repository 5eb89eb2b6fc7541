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
/** Parts stay short for this share of the items, so that the first results arrive early. */
const earlyShare = 0.1;

/** Returns the duration of parts (ms) at which this many attempts use up the budget. */
export const toBudgetMs = (state: AssignerState, attempts: number): number =>
  (1_000 * Math.min(attempts, state.nodes.slots)) / state.config.partsPerSecond;

/** Returns the shortest duration of a new part of the job (ms). A job may use an equal share of the budget, whatever the others use. */
export const getBudgetMs = (state: AssignerState, job: TrackedJob): number =>
  toBudgetMs(state, Math.min(state.nodes.liveAttempts, job.attempts.count * state.jobs.size));

/**
 * Returns the target duration of the job's next part (ms). A part may take half of the backlog of a slot, so the other half can balance the
 * end of the job. Source: factoring (Hummel, Schonberg & Flynn 1992).
 */
function chooseTargetMs(state: AssignerState, job: TrackedJob, partItems: number): number {
  const { targetMs, targetMsMax } = state.config;
  const { spec, items, cut } = job.record;
  const { msPerItem = 0 } = job.times;
  const firstItem = cut - partItems;
  const backlogMs = ((items - firstItem) * msPerItem) / Math.max(1, countOfferedSlots(state, job));
  // A client with seconds of waiting work does not wait for a single result.
  if (getOpenInput(spec) !== undefined) return Math.min(targetMs, Math.max(openTargetMs, backlogMs / 2));
  if (firstItem < items * earlyShare || !mayGrowParts(state, job)) return targetMs;
  return Math.max(targetMs, Math.min(targetMsMax, backlogMs / 2));
}

/** Long parts would delay the output of a command, the files of a copy, the turn of another job, and a stop after a failure. */
const mayGrowParts = ({ jobs }: AssignerState, { record: { spec }, fits }: TrackedJob): boolean =>
  spec.command === undefined && fits.limited.size === 0 && jobs.size === 1 && spec.options.halt === undefined;

/**
 * Returns the settings for the size of the job's next part. No duration is shorter than the budget permits. If the part is already cut,
 * `partItems` is its size.
 */
export function getCutConfig(state: AssignerState, job: TrackedJob, partItems = 0): CutConfig {
  const { leastMs, firstMs } = state.config;
  const budgetMs = getBudgetMs(state, job);
  return {
    ...state.config,
    targetMs: Math.max(chooseTargetMs(state, job, partItems), budgetMs),
    leastMs: Math.max(leastMs, budgetMs),
    firstMs: Math.max(firstMs, budgetMs),
  };
}
