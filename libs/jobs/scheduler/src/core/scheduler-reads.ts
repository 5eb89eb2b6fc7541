import { type JobRecord, getOpenInput } from '@das/contracts';
import type { JobId } from '@das/kernel';
import {
  type JobRead,
  type LoadedJob,
  type PartsRead,
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerState,
  polledMax,
} from './scheduler-types.js';

/* Reads jobs from the store. A poll reads all unfinished jobs, and handles each page before it requests the next. So a new leader starts
 * work after the first page, and a long poll does not block the process. Single jobs are read when their state is uncertain. */

/** The polls read about this many jobs in each `pollMs`. So with a long backlog, they become rarer instead of taking all the time. */
const polledJobsPerTick = 250;

/** Counts an event `poll`, and returns whether it should start one. An interrupted first poll is repeated at once. */
export function isPollDue(scheduler: SchedulerState): boolean {
  scheduler.pollTicks += 1;
  const { allLoaded, size } = scheduler.assigner.jobs;
  if (allLoaded && scheduler.pollTicks * polledJobsPerTick < size) return false;
  scheduler.pollTicks = 0;
  return true;
}

/** A job without a lease starts no item, and nothing announces its renewal. So it must not wait for a rare poll. */
export const readOverdueJobs = ({ assigner, epoch, loading }: SchedulerState): SchedulerEffect[] =>
  [...assigner.jobs.active]
    .filter(([job, { record }]) => record.isLeaseOver === true && !loading.has(job))
    .slice(0, polledJobsPerTick)
    .map(([job]) => ({ kind: 'readJob', read: { epoch, job, polled: false } }));

/** Starts a poll unless one is already running. */
export function startPoll(scheduler: SchedulerState): SchedulerEffect[] {
  if (scheduler.polling !== undefined || scheduler.isResting) return [];
  scheduler.polling = [];
  scheduler.pages = { listed: new Set(), after: undefined };
  return [{ kind: 'readJobs', epoch: scheduler.epoch }];
}

/**
 * Continues a poll with a page of unfinished jobs. A known job that is on no page has ended or was deleted, so it is read
 * separately.
 */
export function onJobsRead(
  scheduler: SchedulerState,
  { epoch, jobs, next }: Extract<SchedulerEvent, { kind: 'jobsRead' }>,
): SchedulerEffect[] {
  if (epoch !== scheduler.epoch || scheduler.polling === undefined) return [];
  if (jobs === undefined) {
    scheduler.storeAwayAt = scheduler.assigner.detector.lastTick;
    scheduler.polling = undefined;
    return [];
  }
  const { pages } = scheduler;
  if (pages.urgent !== undefined) {
    pages.urgent = { after: next };
    scheduler.polling = [...jobs];
    return continuePoll(scheduler);
  }
  // A long backlog takes many seconds to load. Running and new jobs must not wait for that.
  if (pages.after === undefined && next !== undefined && !scheduler.assigner.jobs.allLoaded)
    pages.urgent = { after: next };
  for (const { record } of jobs) pages.listed.add(record.spec.job);
  pages.after = next;
  const unlisted =
    next === undefined ? [...scheduler.assigner.jobs.keys()].filter((job) => !pages.listed.has(job)) : [];
  scheduler.polling = [...jobs, ...unlisted];
  return continuePoll(scheduler);
}

function continuePoll(scheduler: SchedulerState): SchedulerEffect[] {
  const { polling, epoch } = scheduler;
  scheduler.isPollPaused = scheduler.queue.length >= polledMax;
  if (scheduler.isPollPaused) return [];
  for (let next = polling?.shift(); next !== undefined; next = polling?.shift()) {
    const effects: SchedulerEffect[] =
      typeof next === 'string'
        ? [{ kind: 'readJob', read: { epoch, job: next, polled: true } }]
        : processLoadedJob(scheduler, next, true);
    if (effects.length > 0) return effects;
  }
  const { after, listed, urgent } = scheduler.pages;
  if (urgent?.after !== undefined) return [{ kind: 'readJobs', epoch, after: urgent.after, isUrgent: true }];
  if (urgent !== undefined) scheduler.queue.push({ kind: 'startedLoaded' });
  scheduler.pages.urgent = undefined;
  if (after !== undefined) return [{ kind: 'readJobs', epoch, after }];
  listed.clear();
  scheduler.polling = undefined;
  scheduler.queue.push({ kind: 'allLoaded' });
  return [];
}

/** Asks for the delayed jobs that start soon, unless the leader is behind with its events. */
export function wakeJobs(scheduler: SchedulerState): SchedulerEffect[] {
  if (scheduler.isWaking || scheduler.isResting || scheduler.queue.length >= polledMax) return [];
  scheduler.isWaking = true;
  return [{ kind: 'wakeJobs' }];
}

/** The store returns a job only once. So after a lost reply, the next event `poll` must find it. */
export function onJobsWoken(
  scheduler: SchedulerState,
  { page }: Extract<SchedulerEvent, { kind: 'jobsWoken' }>,
): SchedulerEffect[] {
  scheduler.isWaking = false;
  if (page === undefined) scheduler.pollTicks = Number.POSITIVE_INFINITY;
  const reads = (page?.jobs ?? []).flatMap((job) => processLoadedJob(scheduler, job, false));
  return page?.more === true ? [...reads, ...wakeJobs(scheduler)] : reads;
}

/** Continues a poll that was paused because too many events were waiting in the queue. */
export const resumePoll = (scheduler: SchedulerState): SchedulerEffect[] =>
  scheduler.isPollPaused && scheduler.queue.length < polledMax ? continuePoll(scheduler) : [];

/**
 * Processes a job that was read from the store, and requests its open parts if the leader needs them. If this leader already knows the
 * parts, it keeps them, because its data is newer. A job that has ended or is still being uploaded has no open parts.
 */
function processLoadedJob(scheduler: SchedulerState, loaded: LoadedJob, polled: boolean): SchedulerEffect[] {
  const { record, counts } = loaded;
  if (record.state === 'submitted') return [];
  if (record.finishedAt !== undefined) {
    scheduler.queue.push({ kind: 'jobLoaded', record, counts, parts: undefined, bytesPerItem: 0 });
    return [];
  }
  const known = scheduler.assigner.jobs.get(record.spec.job);
  const isWanted = known === undefined || known.reads.isReloading || known.record.generation < record.generation;
  // The end of a poll means that all jobs are known, so a poll does not leave an unknown job to another read.
  if (isWanted && !(polled && known === undefined) && postponeRead(scheduler, record.spec.job)) return [];
  if (isWanted && !scheduler.loading.has(record.spec.job)) scheduler.loading.set(record.spec.job, false);
  const read: SchedulerEffect = {
    kind: 'readParts',
    read: { epoch: scheduler.epoch, loaded, polled, wanted: isWanted },
  };
  return mayExpire(scheduler, record) ? [read, { kind: 'expire', job: record.spec.job }] : [read];
}

/**
 * Returns true if the open parts of the job are being read, and then repeats the read of the job afterwards. Each new item of an open job asks
 * for a read during that time, and each read of a large job costs the store seconds.
 */
export function postponeRead({ loading }: SchedulerState, job: JobId): boolean {
  if (loading.has(job)) loading.set(job, true);
  return loading.has(job);
}

function endLoad({ loading, queue }: SchedulerState, { loaded, wanted }: PartsRead): void {
  const { job } = loaded.record.spec;
  if (!wanted) return;
  if (loading.get(job) === true) queue.push({ kind: 'jobChanged', job });
  loading.delete(job);
}

/** No client can renew a lease or add items during an outage. So the shorter time limit of an open job starts again after it. */
function mayExpire({ assigner, storeAwayAt }: SchedulerState, { isOverdue, spec }: JobRecord): boolean {
  const { leaseMs = 0, idleMs = 0 } = getOpenInput(spec) ?? {};
  const from = Math.max(assigner.detector.graceUntil, storeAwayAt + Math.min(leaseMs, idleMs));
  return isOverdue === true && assigner.detector.lastTick >= from;
}

export function onJobRead(scheduler: SchedulerState, read: JobRead, found: LoadedJob | undefined): SchedulerEffect[] {
  if (read.epoch !== scheduler.epoch) return [];
  if (found === undefined) scheduler.queue.push({ kind: 'jobRemoved', job: read.job });
  const effects = found === undefined ? [] : processLoadedJob(scheduler, found, read.polled);
  return effects.length > 0 ? effects : continueIfPolled(scheduler, read.polled);
}

export function onPartsRead(
  scheduler: SchedulerState,
  { read, parts, fits, bytesPerItem }: Extract<SchedulerEvent, { kind: 'partsRead' }>,
): SchedulerEffect[] {
  if (read.epoch !== scheduler.epoch) return [];
  const { record, counts } = read.loaded;
  scheduler.queue.push({ kind: 'jobLoaded', record, counts, parts, fits, bytesPerItem });
  endLoad(scheduler, read);
  return continueIfPolled(scheduler, read.polled);
}

/**
 * Handles a failed read. Normally, the poll stops, and the next poll reads the jobs again. But if the store permanently rejects the read of
 * one job, the poll continues with the next job.
 */
export function onReadFailed(
  scheduler: SchedulerState,
  { read, refusal }: Extract<SchedulerEvent, { kind: 'readFailed' }>,
): SchedulerEffect[] {
  if (read.epoch !== scheduler.epoch) return [];
  if ('loaded' in read) endLoad(scheduler, read);
  if (refusal !== undefined) {
    if ('loaded' in read) {
      const { job } = read.loaded.record.spec;
      scheduler.queue.push({ kind: 'storeRefused', job, failure: refusal, unread: read.loaded });
    }
    return continueIfPolled(scheduler, read.polled);
  }
  if (read.polled) scheduler.polling = undefined;
  return [];
}

const continueIfPolled = (scheduler: SchedulerState, polled: boolean): SchedulerEffect[] =>
  polled ? continuePoll(scheduler) : [];
