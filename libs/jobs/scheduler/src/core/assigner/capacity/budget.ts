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
 * Returns half of the time that each slot needs for the items from `firstItem` on (ms). A part may take this long, because the other half
 * can still balance the end of the job. Source: factoring (Hummel, Schonberg & Flynn 1992).
 */
function estimateHalfBacklogMs(state: AssignerState, job: TrackedJob, firstItem: number): number {
  const { msPerItem = 0 } = job.times;
  return ((job.record.items - firstItem) * msPerItem) / Math.max(1, countOfferedSlots(state, job)) / 2;
}

/** A client with seconds of waiting work does not wait for a single result. */
const getOpenTargetMs = (state: AssignerState, job: TrackedJob): number =>
  Math.max(openTargetMs, estimateHalfBacklogMs(state, job, job.record.cut));

/** Returns the usual settings for the size of the job's parts. No duration is shorter than the budget permits. */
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

/** Like {@link getCutConfig}, for an extra attempt. Its part is short even with a large backlog, because other pools wait for their turn. */
export function getExtraCutConfig(state: AssignerState, job: TrackedJob): CutConfig {
  return { ...getCutConfig(state, job), targetMs: Math.max(openTargetMs, getBudgetMs(state, job)) };
}

/** Long parts would delay the output of a command or an open job, another job, and a stop after a failure. A limited node can be slow. */
function mayGrowParts({ jobs }: AssignerState, { record: { spec }, fits }: TrackedJob): boolean {
  const isClosedFunction = spec.command === undefined && getOpenInput(spec) === undefined;
  return isClosedFunction && fits.limited.size === 0 && jobs.size === 1 && spec.options.halt === undefined;
}

/**
 * Returns the longer target duration that applies while much work remains (ms), or else 0 (ADR 2). `partItems` is the size of a part that
 * is already cut.
 */
export function calculateGrownTargetMs(state: AssignerState, job: TrackedJob, partItems = 0): number {
  const firstItem = job.record.cut - partItems;
  if (firstItem < job.record.items * earlyShare || !mayGrowParts(state, job)) return 0;
  return Math.min(state.config.targetMsMax, estimateHalfBacklogMs(state, job, firstItem));
}

/** Like {@link getCutConfig}, with the target of {@link calculateGrownTargetMs} if that is longer. */
export function getGrownCutConfig(state: AssignerState, job: TrackedJob): CutConfig {
  const config = getCutConfig(state, job);
  return { ...config, targetMs: Math.max(config.targetMs, calculateGrownTargetMs(state, job)) };
}
