import { type JobSpec, countStartableItems, findLine, getOwner } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { findClosedQuota } from './quotas.js';
import { getAttemptsMax, needsJobSlots, updateWorkersPerSlot } from './usable-slots.js';
import { canAssign, toPlacementKey } from '../fit/admission.js';
import { findNextFitReview } from '../fit/verdict.js';
import { isHalted, mustRetryFirst } from '../failed-items.js';
import type { Unstarted } from '../queues/backlog.js';
import { isPool } from '../queues/pool-queue.js';
import type { AssignerState } from '../state.js';
import type { TrackedQuota } from '../tracker/quota-table.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { type LiveAttempt, countFree } from '../tracker/tracked-node.js';
import type { TrackedPart } from '../tracker/job-parts.js';

/** Updates the dirty jobs and `ready` after the job was checked. */
export function updateReady(state: AssignerState, job: TrackedJob, now: number): void {
  const { spec } = job.record;
  job.pending.endCooldowns(now);
  updateWorkersPerSlot(state, job);
  const key = toPlacementKey(state, job, now);
  const released = state.backlog.set(spec.job, describeUnstarted(job, key, now));
  const isWaiting = waitForQuota(state, job, now);
  job.fits.waitingSince = isWaiting ? (job.fits.waitingSince ?? now) : undefined;
  job.extension?.observe({ kind: 'readyUpdated' }, now);
  state.dirtyJobs.settle(spec.job, findNextReview(state, job, now));
  const { count } = job.attempts;
  if (isPool(spec)) state.pools.set(spec, count === 0 ? isWaiting : findDisplaced(state, job) !== undefined);
  const isHeld = state.backlog.held.has(spec.job);
  if (isHeld && count === 0 && job.extension === undefined) {
    state.jobs.active.delete(spec.job);
    state.ready.delete(spec.job, now);
  } else compete(state, job, key, isWaiting && !isHeld, now);
  release(state, released, now);
}

function compete(state: AssignerState, job: TrackedJob, key: string, isWaiting: boolean, now: number): void {
  const { spec } = job.record;
  const { slots, extras } = job.attempts;
  // An extra attempt counts like a slot, so a pool does not get its full share of the slots in addition.
  const demand = { priority: spec.options.priority, running: slots + extras, isWaiting, order: job.order };
  state.jobs.active.set(spec.job, job);
  state.ready.set(spec.job, key, { ...demand, tenant: nameTenant(spec) }, now, () => findLevel(state, job, now));
}

const nameTenant = (spec: JobSpec): string | undefined =>
  spec.options.tenant === undefined ? undefined : `${getOwner(spec)} ${spec.options.tenant}`;

/** Lets a job wait for the quota that does not admit its next part, if there is one. Returns whether it only needs a slot. */
function waitForQuota(state: AssignerState, job: TrackedJob, now: number): boolean {
  const { spec } = job.record;
  const isWaiting = hasWork(job, now);
  const quota = isWaiting ? findClosedQuota(state, job, now) : undefined;
  state.quotas.setWait(spec.job, state.backlog.held.has(spec.job) ? undefined : quota, nameTenant(spec));
  return isWaiting && quota === undefined;
}

/** Lets one job compete for each of these quotas that admits an item. That is enough, because its start repeats this. */
export function endQuotaWaits(state: AssignerState, quotas: readonly TrackedQuota[], now: number): void {
  for (const quota of quotas)
    for (let id = state.quotas.takeNext(quota, now); id !== undefined; id = state.quotas.takeNext(quota, now)) {
      release(state, id, now);
      if (state.ready.has(id)) break;
    }
}

/** Returns whether neither a quota nor an earlier job keeps the next part of the job waiting. */
export const isAdmitted = (state: AssignerState, job: TrackedJob, now: number): boolean =>
  !state.backlog.held.has(job.record.spec.job) && findClosedQuota(state, job, now) === undefined;

/** Returns undefined for a job that the backlog must not hold: it has started, or it has its own rules for getting a slot. */
function describeUnstarted(job: TrackedJob, key: string, now: number): Unstarted | undefined {
  const { record, attempts, extension, order, quotas } = job;
  const { spec, cut, createdAt, startAt } = record;
  const { priority, tenant } = spec.options;
  // Many jobs can have the same start time, and the leader can learn of them in any order.
  const rank = startAt === undefined ? { dueAt: createdAt, order } : { dueAt: startAt, order: createdAt };
  const entry = { priority, ...rank, isSingle: tenant !== undefined };
  if (findLine(spec) !== undefined) return keepsTurn(job, now) ? { ...entry, kind: quotas[0]!.name } : undefined;
  if (cut > 0 || attempts.count > 0 || extension !== undefined || isPool(spec) || !hasWork(job, now)) return undefined;
  const keys = quotas.map((quota) => quota.key).join('\n');
  return { ...entry, kind: `${priority} ${getOwner(spec)} ${spec.workerKey ?? spec.code} ${key} ${keys}` };
}

/**
 * A job keeps its turn in the line of its tenant until it ends. Later jobs pass it only while it is paused or waits for a retry. A delayed
 * job has its turn already, because the leader's own time for its start depends on how long its record has travelled.
 */
function keepsTurn(job: TrackedJob, now: number): boolean {
  if (job.record.spec.paused === true) return false;
  const cooling = job.pending.nextCooling;
  return cooling === undefined || cooling.pauses > 0 || job.attempts.count > 0 || hasWork(job, now);
}

/**
 * Lets a job compete whose wait in the backlog or for a quota has ended, so that the current plan can start it. A job with unchecked changes
 * is left to its review, because it may have to fail instead.
 */
function release(state: AssignerState, id: JobId | undefined, now: number): void {
  const job = id === undefined ? undefined : state.jobs.get(id);
  if (id === undefined || job === undefined) return;
  state.jobs.active.set(id, job);
  if (state.dirtyJobs.changed.has(id) || job.deadline <= now) return state.dirtyJobs.add(id);
  updateReady(state, job, now);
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
    job.startAt,
    job.pausedUntil,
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
  // The client may have reported these items as failed during an outage, so they must not start before it is back.
  if (job.record.isLeaseOver === true) return false;
  if (job.startAt > now || job.pausedUntil > now) return false;
  if (job.attempts.hasUnnumbered && needsJobSlots(job)) return false;
  return !job.stop.isWaiting && job.attempts.count < getAttemptsMax(job);
}

/** Returns whether the job has a part that a node could run now. */
export const hasWork = (job: TrackedJob, now: number): boolean =>
  mayStartAttempt(job, now) && (findNextPending(job) !== undefined || canCut(job));

/** Returns whether a new part can be cut from the remaining items. */
export function canCut(job: TrackedJob): boolean {
  const { state } = job.record;
  return countStartableItems(job.record) > 0 && (state === 'running' || state === 'splitting') && !mustRetryFirst(job);
}
