import { getOwner } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { getAttemptsMax, needsJobSlots, updateWorkersPerSlot } from './usable-slots.js';
import { canAssign, toPlacementKey } from '../fit/admission.js';
import { findNextFitReview } from '../fit/verdict.js';
import { isHalted, mustRetryFirst } from '../failed-items.js';
import type { Unstarted } from '../queues/backlog.js';
import { isPool } from '../queues/pool-queue.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { type LiveAttempt, countFree } from '../tracker/tracked-node.js';
import type { TrackedPart } from '../tracker/job-parts.js';

/** Updates the dirty jobs and `ready` after the job was checked. */
export function updateReady(state: AssignerState, job: TrackedJob, now: number): void {
  const { spec } = job.record;
  job.pending.endCooldowns(now);
  updateWorkersPerSlot(state, job);
  const isWaiting = hasWork(job, now);
  job.fits.waitingSince = isWaiting ? (job.fits.waitingSince ?? now) : undefined;
  job.extension?.observe({ kind: 'readyUpdated' }, now);
  state.dirtyJobs.settle(spec.job, findNextReview(state, job, now));
  const { priority } = spec.options;
  const { count, slots, extras } = job.attempts;
  if (isPool(spec)) state.pools.set(spec, count === 0 ? isWaiting : findDisplaced(state, job) !== undefined);
  // An extra attempt counts like a slot, so a pool does not get its full share of the slots in addition.
  const demand = { priority, running: slots + extras, isWaiting, order: job.order };
  const key = toPlacementKey(state, job, now);
  const released = state.backlog.set(spec.job, isWaiting ? describeUnstarted(job, key) : undefined);
  if (state.backlog.held.has(spec.job)) {
    state.jobs.active.delete(spec.job);
    state.ready.delete(spec.job, now);
  } else {
    state.jobs.active.set(spec.job, job);
    state.ready.set(spec.job, key, demand, now, () => findLevel(state, job, now));
  }
  release(state, released, now);
}

/** Returns undefined for a job that the backlog must not hold: it has started, or it has its own rules for getting a slot. */
function describeUnstarted({ record, attempts, extension, order }: TrackedJob, key: string): Unstarted | undefined {
  const { spec, cut } = record;
  if (cut > 0 || attempts.count > 0 || extension !== undefined || isPool(spec)) return undefined;
  const { priority } = spec.options;
  return { kind: `${priority} ${getOwner(spec)} ${spec.workerKey ?? spec.code} ${key}`, priority, order };
}

/**
 * Lets a job from the backlog compete, so that the current plan can start it. A job with unchecked changes is left to its review, because it
 * may have to fail instead.
 */
function release(state: AssignerState, id: JobId | undefined, now: number): void {
  const job = id === undefined ? undefined : state.jobs.get(id);
  if (job === undefined) return;
  const { job: name, options } = job.record.spec;
  state.jobs.active.set(name, job);
  if (state.dirtyJobs.changed.has(name) || job.deadline <= now) return state.dirtyJobs.add(name);
  const demand = { priority: options.priority, running: 0, isWaiting: hasWork(job, now), order: job.order };
  state.ready.set(name, toPlacementKey(state, job, now), demand, now, () => findLevel(state, job, now));
}

export function forgetReady(state: AssignerState, id: JobId, now: number): void {
  state.dirtyJobs.settle(id);
  state.ready.delete(id, now);
  release(state, state.backlog.set(id, undefined), now);
}

/**
 * Returns the time at which the job must be checked again even if no event arrives. Returns Infinity if only an event can change the job's
 * next step.
 */
function findNextReview(state: AssignerState, job: TrackedJob, now: number): number {
  const times = [
    job.deadline,
    job.pending.nextCooling?.cooldownUntil,
    job.storeErrors.pausedUntil,
    job.stop.repeatAt,
    job.wideUntil,
  ];
  const next = times.reduce<number>(
    (least, at) => (at !== undefined && at > now && at < least ? at : least),
    Number.POSITIVE_INFINITY,
  );
  return Math.min(next, findNextFitReview(state, job, now), job.extension?.findNextReview(now) ?? Infinity);
}

/**
 * Returns the level at which a new group of jobs starts: the highest level of the nodes that can run the job. So the new group has no
 * advantage over the groups that already use these nodes. `GroupedQueue` explains groups and levels.
 */
function findLevel(state: AssignerState, job: TrackedJob, now: number): number {
  let level = 0;
  for (const node of state.nodes.values()) if (node.level > level && canAssign(job, node, now)) level = node.level;
  return level;
}

/**
 * A node starts a single call without the leader if it has a free slot. If the leader fills that slot at the same moment, the call waits in
 * the queue of the node. Returns such an attempt, unless the job has another one that may run.
 */
export function findDisplaced({ nodes }: AssignerState, { attempts }: TrackedJob): LiveAttempt | undefined {
  if (attempts.extras > 0 || attempts.direct.size < attempts.count) return undefined;
  const isQueued = ({ node, slot, committing }: LiveAttempt): boolean =>
    slot === undefined && !committing && countFree(nodes.get(node)!) < 0;
  const direct = [...attempts.direct];
  return direct.every(isQueued) ? direct[0] : undefined;
}

/** Returns the pending part of the job that starts next. */
export const findNextPending = (job: TrackedJob): TrackedPart | undefined => job.pending.peek(mustRetryFirst(job));

/** Returns whether the state of the job, its `concurrency` and its rate permit another attempt. */
export function mayStartAttempt(job: TrackedJob, now: number): boolean {
  if (job.reads.isReloading || job.advancing || job.storeErrors.isPaused(now) || isHalted(job)) return false;
  if (job.attempts.hasUnnumbered && needsJobSlots(job)) return false;
  return !job.stop.isWaiting && job.attempts.count < getAttemptsMax(job);
}

/** Returns whether the job has a part that a node could run now. */
export const hasWork = (job: TrackedJob, now: number): boolean =>
  mayStartAttempt(job, now) && (findNextPending(job) !== undefined || canCut(job));

/** Returns whether a new part can be cut from the remaining items. */
export function canCut(job: TrackedJob): boolean {
  const { cut, items, state } = job.record;
  return cut < items && (state === 'running' || state === 'splitting') && !mustRetryFirst(job);
}
