import type { Failure, JobState, OpenPart, JobCounts, JobRecord } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { ReadCause } from './checks/incidents.js';
import { copyCompatibility, recordEarlierRuns } from './conditions/compatibility.js';
import { setDeadline } from './conditions/deadlines.js';
import { withKnownPause } from './conditions/retry-delay.js';
import { addPart, removeJob, removePart } from './parts.js';
import { forEachInSteps } from './plan-limits.js';
import { type AssignerState, TrackedJob, addJob } from './state.js';
import { recordStoreError, refusalsMax } from './conditions/store-errors.js';

/* Compares the jobs of the leader with the stored jobs, and reloads a job if its two versions differ. */

/** Requests a reload of the job and its open parts. The job is not planned until the reload is complete. */
export function startReload(state: AssignerState, id: JobId, cause: ReadCause): void {
  const job = state.jobs.get(id);
  if (job !== undefined && job.reload === undefined) {
    job.reload = new Map();
    state.incidents.push({ kind: 'jobRead', cause });
  }
  state.changed.add(id);
  state.loads.add(id);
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
  const job = state.jobs.get(id) ?? new TrackedJob(unread.record, unread.counts);
  if (!state.jobs.has(id)) addJob(state, job);
  recordStoreError(state, job, failure, now);
  const mustFail = (job.storeErrors?.refusals ?? 0) >= refusalsMax;
  job.reload = mustFail ? undefined : (job.reload ?? new Map());
  state.changed.add(id);
}

/** The store's reply to a request for the job. `parts` contains the open parts if the request asked for them. */
export interface JobLoaded {
  readonly record: JobRecord;
  readonly counts: JobCounts;
  readonly parts: readonly OpenPart[] | undefined;
  readonly bytesPerItem: number;
}

export function onJobLoaded(state: AssignerState, event: JobLoaded, now: number): void {
  const { record, parts } = event;
  const id = record.spec.job;
  const known = state.jobs.get(id);
  if (record.finishedAt !== undefined) return removeJob(state, id, now);
  if (known !== undefined && known.record.generation > record.generation) return;
  if (known !== undefined && known.reload === undefined && known.record.generation === record.generation) {
    return refreshJob(state, known, event, now);
  }
  // The leader needs the parts of the job, but this reply does not contain them. So request the job again, with its parts.
  if (parts === undefined) return void state.loads.add(id);
  if (known?.reload === undefined)
    state.incidents.push({ kind: 'jobRead', cause: state.allLoaded ? 'newJob' : 'newState' });
  replaceWithStored(state, event, parts, now);
}

/** Replaces the job with the stored version. Results that arrived during the read are applied to the new version. */
function replaceWithStored(state: AssignerState, event: JobLoaded, parts: readonly OpenPart[], now: number): void {
  const { record } = event;
  const id = record.spec.job;
  const known = state.jobs.get(id);
  const reloaded = known?.record.generation === record.generation ? known.reload : undefined;
  const job = new TrackedJob(record, event.counts);
  job.bytesPerItem = event.bytesPerItem;
  setDeadline(job, now);
  if (known !== undefined) keepChangedOptions(known, job);
  // The reply is older than the items that an open job has received since.
  if (reloaded !== undefined && record.items < (known?.record.items ?? 0)) state.loads.add(id);
  const before = new Map(reloaded === undefined ? [] : known?.parts);
  if (known !== undefined) replaceJob(state, known, job, reloaded !== undefined);
  else recordEarlierRuns(job, parts, now);
  addJob(state, job);
  forEachInSteps(state, parts, (part) => {
    if (reloaded?.has(part.part) === true) {
      for (const child of listOpenChildren(reloaded, part)) addPart(state, job, child, now);
      return;
    }
    const previous = before.get(part.part);
    // The store does not count how often nodes returned a part. Keep the count of this leader. Otherwise, a part that every node returns
    // would never fail its job.
    const loaded = { ...withKnownPause(state, record, part, previous, now), needsMemory: previous?.needsMemory };
    const added = addPart(state, job, loaded, now);
    added.returned = previous?.returned ?? 0;
    added.former = previous?.former;
    added.hadSecond ||= previous?.hadSecond === true;
  });
}

/**
 * Returns the open parts that have replaced a part since it was read. Results of parts that the read does not contain add nothing: the
 * read is newer, and their children may have ended. The leader would count the items of such a child twice.
 */
const listOpenChildren = (finished: NonNullable<TrackedJob['reload']>, part: OpenPart): OpenPart[] =>
  finished.get(part.part)?.flatMap((child) => listOpenChildren(finished, child)) ?? [part];

const getRevision = ({ spec }: JobRecord): number => spec.revision ?? 0;

/** Takes the options of a record if a user has changed them. Replies can overtake each other, so a record can also have older options. */
export function takeChangedOptions(job: TrackedJob, record: JobRecord, now: number): void {
  if (getRevision(record) <= getRevision(job.record)) return;
  job.record = { ...job.record, spec: record.spec, ageMs: record.ageMs };
  setDeadline(job, now);
}

/** Keeps the options of a job if its reloaded version was read before their last change. */
function keepChangedOptions(before: TrackedJob, after: TrackedJob): void {
  if (getRevision(before.record) <= getRevision(after.record)) return;
  after.record = { ...after.record, spec: before.record.spec };
  after.deadline = before.deadline;
}

/** The states of a job within one generation, in order. */
const stages: readonly JobState[] = ['submitted', 'splitting', 'running', 'gathering', 'finalizing'];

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
  job.fatal ??= counts.fatal;
  job.firstFailure ??= counts.firstFailure;
  state.changed.add(record.spec.job);
  job.failedStored = Math.max(job.failedStored, counts.failed);
  // Reload the job if the store has open parts and this leader knows none. Reload it also if the store has decided the outcome and the
  // reply was lost.
  // The store also creates parts for new items of an open job, and their announcement may be lost.
  const hasUnknownParts = record.cut > job.record.cut || (counts.open > 0 && job.parts.size === 0 && !job.advancing);
  const wasDecided = record.decision !== undefined && job.record.decision === undefined;
  if (hasUnknownParts || wasDecided) startReload(state, record.spec.job, 'poll');
  // Ignore a record that was read before the last change of the job's state.
  if (stages.indexOf(record.state) < stages.indexOf(job.record.state) || record.items < job.record.items) return;
  if (job.record.sealed && !record.sealed) return;
  job.record = { ...record, spec: job.record.spec, cut: Math.max(record.cut, job.record.cut) };
  job.bytesPerItem = bytesPerItem > 0 ? bytesPerItem : job.bytesPerItem;
  job.progressed = true;
}

/**
 * Copies the measurements of a job to its reloaded version. The parts are not copied, because the reloaded version gets them from the
 * store.
 */
function replaceJob(state: AssignerState, before: TrackedJob, after: TrackedJob, sameGeneration: boolean): void {
  forEachInSteps(state, [...before.parts.values()], (part) => removePart(state, before, part));
  after.msPerItem = before.msPerItem;
  after.storeErrors = before.storeErrors;
  after.itemTimes = before.itemTimes;
  after.measuredItems = before.measuredItems;
  copyCompatibility(before, after);
  after.copying = before.copying;
  if (sameGeneration) for (const kind of before.ensured) after.ensured.add(kind);
  else after.copying.forgetParts();
}
