import {
  type Failure,
  type JobState,
  type NodeFit,
  type OpenPart,
  type JobCounts,
  type JobRecord,
  type ReplyOf,
  isAsleep,
  type loadParts,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { ReadCause } from './metric-events.js';
import { setTimes } from './conditions/deadlines.js';
import { takeStoredQuotas } from './conditions/quotas.js';
import { startRepair } from './conditions/repairs.js';
import { restoreFits } from './fit/reports.js';
import { createPart } from './next-step.js';
import { addPart, addStartedPart, removeJob, removePart } from './parts.js';
import { forEachInSteps } from './deferred.js';
import type { AssignerState } from './state.js';
import type { RangeRead } from './tracker/job-reads.js';
import type { TrackedJob } from './tracker/tracked-job.js';

/* Compares the jobs of the leader with the stored jobs, and replaces a range or a whole job if its two versions differ. */

/** Requests a reload of the job and its open parts. The job is not planned until the reload is complete. */
export function startReload(state: AssignerState, id: JobId, cause: ReadCause): void {
  state.jobs.get(id)?.reads.beginReload(cause);
  state.dirtyJobs.add(id);
  state.outbox.loads.add(id);
}

function recordStoreError(state: AssignerState, job: TrackedJob, refusal: Failure | undefined, now: number): void {
  const note = job.storeErrors.add(refusal, now);
  if (note !== undefined) state.outbox.notify(job.record.spec.job, note);
}

/** Reloads the job after a failed request to the store. `failure` is set if the request can never succeed. */
export function reloadAfterError(state: AssignerState, id: JobId, failure: Failure | undefined, now: number): void {
  const job = state.jobs.get(id);
  if (job !== undefined) recordStoreError(state, job, failure, now);
  startReload(state, id, failure === undefined ? 'staleJob' : 'storeError');
}

/** The store permanently rejected a request for the job. */
export interface StoreRefusal {
  readonly job: JobId;
  readonly failure: Failure;
  /** The job without its parts. Set if the store can read the job but not its parts. */
  readonly unread?: { readonly record: JobRecord; readonly counts: JobCounts };
}

/**
 * Handles a request that the store permanently rejected. If the request was for the parts of the job, the next poll repeats it. After
 * several refusals, the leader fails the job, even if it does not know the parts.
 */
export function onStoreRejected(state: AssignerState, event: StoreRefusal, now: number): void {
  const { job: id, failure, unread } = event;
  if (unread === undefined) return reloadAfterError(state, id, failure, now);
  const job = state.jobs.get(id) ?? state.createJob(unread.record, unread.counts);
  state.jobs.add(job);
  recordStoreError(state, job, failure, now);
  if (job.storeErrors.failure === undefined) job.reads.beginReload('storeError');
  else job.reads.abandonReload();
  state.dirtyJobs.add(id);
}

/** A new job that can run. */
export interface JobCreated {
  readonly record: JobRecord;
  /** The items of the job, if they are small. */
  readonly lines?: string | undefined;
  /** Set if the job has a single part, which was assigned to a node when the job was created. */
  readonly part?: OpenPart | undefined;
}

/** Adds a new job. All of its parts are known, so nothing must be loaded. */
export function onJobCreated(state: AssignerState, { record, lines, part }: JobCreated, now: number): void {
  const id = record.spec.job;
  if (state.jobs.has(id) || awaitEarlierJob(state, record)) return;
  const job = state.createJob(record, { committed: 0, failed: 0, open: 0 });
  job.input.add({ from: 0, to: record.items, lines }, record.cut);
  setTimes(job, now);
  state.jobs.add(job);
  takeStoredQuotas(state, job, record, now);
  state.dirtyJobs.add(id);
  if (part !== undefined) addStartedPart(state, job, part, now);
}

/** The store's reply to a request for the job. `parts` contains the open parts if the request asked for them. */
export interface JobLoaded {
  readonly record: JobRecord;
  readonly counts: JobCounts;
  readonly parts: readonly OpenPart[] | undefined;
  readonly fits?: readonly NodeFit[] | undefined;
  readonly bytesPerItem: number;
}

export function onJobLoaded(state: AssignerState, event: JobLoaded, now: number): void {
  const { record, parts } = event;
  const id = record.spec.job;
  const known = state.jobs.get(id);
  if (record.finishedAt !== undefined) return removeJob(state, id, now);
  if (isAsleep(record) && getRevision(record) >= getRevision(known?.record ?? record))
    return removeJob(state, id, now, false);
  if (known === undefined ? awaitEarlierJob(state, record) : known.record.generation > record.generation) return;
  if (known !== undefined && !known.reads.isReloading && known.record.generation === record.generation) {
    return refreshJob(state, known, event, now);
  }
  // The leader needs the parts of the job, but this reply does not contain them. So request the job again, with its parts.
  if (parts === undefined) return void state.outbox.loads.add(id);
  const first = state.jobs.allLoaded ? 'newJob' : 'newState';
  state.incidents.push({
    kind: 'jobRead',
    cause: known === undefined ? first : (known.reads.reload?.cause ?? 'staleJob'),
  });
  replaceWithStored(state, event, parts, now);
}

/**
 * Returns true if the job before this one in the line of its tenant is unknown, because its announcement is late or lost. Both are then
 * read again, so that they start in order. A leader that still loads its jobs meets them in their order anyway.
 */
function awaitEarlierJob({ jobs, outbox }: AssignerState, { follows, spec }: JobRecord): boolean {
  if (follows === undefined || jobs.has(follows)) return false;
  if (jobs.allLoaded) outbox.loads.add(follows).add(spec.job);
  else jobs.postponed.add(spec.job);
  return true;
}

export function onAllLoaded({ jobs, quotas, outbox }: AssignerState): void {
  jobs.allLoaded = true;
  quotas.setStartedLoaded();
  for (const id of jobs.postponed) outbox.loads.add(id);
  jobs.postponed.clear();
}

/** Replaces the job with the stored version. A part that has changed during the read is then read again. */
function replaceWithStored(state: AssignerState, event: JobLoaded, parts: readonly OpenPart[], now: number): void {
  const { record } = event;
  const id = record.spec.job;
  const known = state.jobs.get(id);
  const reloaded = known?.record.generation === record.generation ? known.reads.reload : undefined;
  const job = state.createJob(record, event.counts, known);
  job.input.bytesPerItem = event.bytesPerItem;
  for (const { node, items } of event.fits ?? []) if (items !== undefined) job.results.shares.set(node, items);
  setTimes(job, now);
  if (known !== undefined) keepChangedOptions(known, job);
  // The reply is older than the items that an open job has received since.
  if (reloaded !== undefined && record.items < (known?.record.items ?? 0)) state.outbox.loads.add(id);
  if (known === undefined) restoreFits(state, job, event.fits ?? [], now);
  else forEachInSteps(state, [...known.parts.values()], (part) => removePart(state, known, part));
  if (reloaded !== undefined) for (const kind of known?.parts.ensured ?? []) job.parts.ensured.add(kind);
  state.jobs.add(job);
  takeStoredQuotas(state, job, record, now);
  state.dirtyJobs.add(id);
  forEachInSteps(state, parts, (part) => {
    addPart(state, job, part, now);
    if (reloaded?.changed.has(part.part) === true) startRepair(state, job, part.part, 'outdated');
  });
}

/** The result of a {@link RangeRead}. `reply` is undefined if the read failed. */
export interface RangeReply {
  readonly read: RangeRead;
  readonly reply: ReplyOf<typeof loadParts> | undefined;
  readonly refusal?: Failure | undefined;
}

/**
 * Replaces a part with the open parts of its range. The leader has counted no item of an open part, so the counts of the range are exactly
 * what it has missed. The counts of the whole job would also contain commits whose reports are still on their way.
 */
export function onRangeRead(state: AssignerState, { read, reply, refusal }: RangeReply, now: number): void {
  const job = state.jobs.get(read.request.job);
  const part = job?.parts.get(read.part);
  if (part === undefined || job?.reads.isLatest(read) !== true) return;
  if (reply?.counts === undefined || reply.more) {
    recordStoreError(state, job, refusal, now);
    return startReload(state, read.request.job, reply === undefined ? 'storeError' : 'staleJob');
  }
  removePart(state, job, part);
  for (const open of reply.parts)
    addPart(state, job, open, now).former ??= open.part === part.part ? part.former : undefined;
  job.results.addRange(reply.counts);
  job.progress.isDue = true;
}

const getRevision = ({ spec }: JobRecord): number => spec.revision ?? 0;

/** Takes the options of a record if a user has changed them. Replies can overtake each other, so a record can also have older options. */
export function takeChangedOptions(job: TrackedJob, record: JobRecord, now: number): void {
  if (getRevision(record) <= getRevision(job.record)) return;
  const { spec, ageMs, startAt, startsInMs } = record;
  job.record = { ...job.record, spec, ageMs, startAt, startsInMs };
  setTimes(job, now);
}

/** Keeps the options of a job if its reloaded version was read before their last change. */
function keepChangedOptions(before: TrackedJob, after: TrackedJob): void {
  if (getRevision(before.record) <= getRevision(after.record)) return;
  after.record = { ...after.record, spec: before.record.spec };
  after.startAt = before.startAt;
  after.deadline = before.deadline;
}

/** The states of a job within one generation, in order. */
const stages: readonly JobState[] = ['submitted', 'splitting', 'running', 'gathering'];

/**
 * Updates a known job with values from the store: its items, whether it is sealed, and its failures. Its open parts do not change, because
 * this leader has newer data about them.
 */
function refreshJob(
  state: AssignerState,
  job: TrackedJob,
  { record, counts, bytesPerItem }: JobLoaded,
  now: number,
): void {
  takeChangedOptions(job, record, now);
  takeStoredQuotas(state, job, record, now);
  job.results.refresh(counts);
  state.dirtyJobs.add(record.spec.job);
  if (record.cut > job.record.cut) readNewParts(state, job, record.cut, now);
  if (hasMissedParts(job, counts, now)) startReload(state, record.spec.job, 'poll');
  // Ignore a record that was read before the last change of the job's state.
  if (stages.indexOf(record.state) < stages.indexOf(job.record.state) || record.items < job.record.items) return;
  if (job.record.sealed && !record.sealed) return;
  job.record = { ...record, spec: job.record.spec, cut: Math.max(record.cut, job.record.cut) };
  job.input.bytesPerItem = bytesPerItem > 0 ? bytesPerItem : job.input.bytesPerItem;
  job.progress.isDue = true;
}

/** Reads the parts that the store has created for new items of an open job. Their announcement is late or lost. */
function readNewParts(state: AssignerState, job: TrackedJob, cut: number, now: number): void {
  const { part } = addPart(state, job, createPart(job, 'map', job.record.cut, cut - job.record.cut), now);
  job.record = { ...job.record, cut };
  startRepair(state, job, part, 'unknownPart');
}

/** Time after the last report of a job in which counts from the store can still be older than this report (ms). */
const countsLagMs = 2_000;

/** Returns whether the store has open parts although the leader knows none, for example after a false report. */
const hasMissedParts = ({ parts, advancing, fits }: TrackedJob, { open }: JobCounts, now: number): boolean =>
  open > 0 && parts.size === 0 && !advancing && now - (fits.ranAt ?? -Infinity) > countsLagMs;
