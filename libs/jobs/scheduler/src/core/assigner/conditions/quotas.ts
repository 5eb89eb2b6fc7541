/* Admits the items of jobs against their quotas, so that a job that waits for one holds no slot (ADR 35). */
import { type Assignment, type CommittedAttempt, type JobRecord, type Waiting, describeQuota } from '@das/contracts';
import { formatDuration } from '@das/kernel';
import { mustRetryFirst } from '../failed-items.js';
import type { AssignerState } from '../state.js';
import { stopForPause } from '../stopping.js';
import type { TrackedPart } from '../tracker/job-parts.js';
import type { TrackedQuota } from '../tracker/quota-table.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { LiveAttempt } from '../tracker/tracked-node.js';

/** A part has the starts of at most this time (ms), because its slot waits for them. */
const partSpanMs = 250;
/** The items of such a part overlap, so it must last longer than they do. Otherwise the slots would limit the rate. */
const overlapSpanMs = 5_000;

const getCallItems = ({ record }: TrackedJob): number => record.spec.options.batchSize ?? 1;
const countCalls = (job: TrackedJob, { from, to }: { from: number; to: number }): number =>
  Math.ceil((to - from) / getCallItems(job));

const findGapMs = ({ quotas }: TrackedJob): number => quotas.reduce((most, { gapMs }) => Math.max(most, gapMs), 0);

/** Returns the lowest `concurrency` of the job's quotas, or Infinity. */
export const findConcurrency = ({ quotas }: TrackedJob): number =>
  quotas.reduce((least, { concurrency }) => Math.min(least, concurrency), Infinity);

export const hasLimitedQuota = (job: TrackedJob): boolean => findGapMs(job) > 0 || findConcurrency(job) < Infinity;

function countCallsMax(job: TrackedJob): number {
  const { itemsPerSlot = 1 } = job.record.spec.options;
  return Math.max(1, Math.floor((itemsPerSlot > 1 ? overlapSpanMs : partSpanMs) / findGapMs(job)));
}

/** Returns the maximum number of items in a new part. It is Infinity without a rate. */
export const countQuotaItemsMax = (job: TrackedJob): number => countCallsMax(job) * getCallItems(job);

/** Takes what the store has said about the quotas of a job. */
export function takeStoredQuotas(state: AssignerState, job: TrackedJob, { quotas }: JobRecord, now: number): void {
  for (const quota of job.quotas) {
    const stored = quotas?.find(({ key }) => key === quota.key);
    if (stored !== undefined) quota.takeStored(stored, now);
    state.quotas.review(quota);
  }
}

/** Returns the quota that keeps the next part of the job waiting longest, if any. A step is no item, so it does not wait. */
export function findClosedQuota({ quotas }: AssignerState, job: TrackedJob, now: number): TrackedQuota | undefined {
  if (job.quotas.length === 0 || (job.pending.peek(mustRetryFirst(job))?.kind ?? 'map') !== 'map') return undefined;
  const last = job.quotas.reduce((one, other) => (quotas.findOpening(other) > quotas.findOpening(one) ? other : one));
  return quotas.findOpening(last) > now ? last : undefined;
}

/** Returns how many items an attempt may run at once beside the other attempts. */
const countRoom = ({ quotas }: TrackedJob, own: number): number =>
  Math.max(1, Math.min(...quotas.map(({ concurrency, running }) => concurrency - running + own)));

/**
 * Counts an attempt against the quotas of its job. The store does not know how many items a loaded attempt may run, so that one counts
 * with as many as possible.
 */
export function addToQuotas(
  state: AssignerState,
  job: TrackedJob,
  { part, live, isNew }: { part: TrackedPart; live: LiveAttempt; isNew: boolean },
  now: number,
): void {
  if (job.quotas.length === 0 || part.kind !== 'map') return;
  const { itemsPerSlot = 1 } = job.record.spec.options;
  const calls = countCalls(job, part);
  const running = Math.min(calls, itemsPerSlot, isNew ? countRoom(job, 0) : findConcurrency(job));
  live.admitted = { running, starts: isNew ? Math.min(calls, countCallsMax(job)) : 0 };
  for (const quota of job.quotas) {
    quota.running += running;
    if (isNew) quota.addStarts(live.admitted.starts, now);
    state.quotas.review(quota);
  }
}

export function removeFromQuotas(state: AssignerState, job: TrackedJob, { admitted }: LiveAttempt): void {
  for (const quota of admitted === undefined ? [] : job.quotas) {
    quota.running -= admitted!.running;
    state.quotas.review(quota);
  }
}

/** Gives back the starts that a committed attempt has not used, and begins the pause for which one of its items has asked. */
export function applyCommit(
  state: AssignerState,
  job: TrackedJob,
  { part, live, children }: { part: TrackedPart; live: LiveAttempt; children: CommittedAttempt['children'] },
  now: number,
): void {
  const rests = children.filter((child) => child.tries === part.tries && child.live.length === 0);
  const started = rests.reduce((calls, rest) => calls - countCalls(job, rest), countCalls(job, part));
  const paused = job.quotas[0] ?? job;
  const pausing = children.filter(({ pauses = 0 }) => pauses > part.pauses);
  for (const { cooldownMs = 0 } of pausing) paused.pausedUntil = Math.max(paused.pausedUntil, now + cooldownMs);
  // The committed attempt needs no request.
  live.committing = true;
  if (pausing.length > 0) stopForPause(state, (other) => other === job || other.quotas.some((one) => one === paused));
  for (const quota of job.quotas) {
    quota.nextStartAt -= Math.max(0, (live.admitted?.starts ?? 0) - started) * quota.gapMs;
    state.quotas.review(quota);
  }
}

/** Returns the fields with which a node keeps an attempt within the quotas. */
export function describeAdmission(
  job: TrackedJob,
  { admitted }: LiveAttempt,
): Pick<Assignment, 'itemsAtOnce' | 'startGapMs'> {
  if (admitted === undefined) return {};
  const gapMs = findGapMs(job);
  const itemsAtOnce = Math.min(admitted.running, countRoom(job, admitted.running));
  return { ...(findConcurrency(job) < Infinity && { itemsAtOnce }), ...(gapMs > 0 && { startGapMs: gapMs }) };
}

/** Returns the reason if the job waits for a quota. */
export function explainQuota(state: AssignerState, job: TrackedJob, now: number, epochMs: number): Waiting | undefined {
  const quota = findClosedQuota(state, job, now);
  if (quota === undefined) return undefined;
  const { key, pausedUntil, running, concurrency, rate } = quota;
  const begin = `It waits for ${describeQuota(key).slice(0, 220)}, which`;
  if (pausedUntil > now) {
    const text = `${begin} an item has paused for another ${formatDuration(Math.ceil((pausedUntil - now) / 1_000) * 1_000)}.`;
    return { code: 'quota', text, until: epochMs + pausedUntil - now };
  }
  const items = `${concurrency} running item${concurrency === 1 ? '' : 's'}`;
  const isFull = rate === undefined || running >= concurrency;
  return { code: 'quota', text: `${begin} permits ${isFull ? items : rate}.`, ...(isFull && { isFull }) };
}
