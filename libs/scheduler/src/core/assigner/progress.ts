import type { JobEvent, Waiting } from '@das/contracts';
import type { EpochMs } from '@das/kernel';
import { type AssignerState, type TrackedJob, countFailedItems } from './state.js';
import { countPlaces } from './conditions/room.js';
import { type WaitingContext, explainWaiting, createWaitingContext } from './conditions/waiting.js';

type ProgressEvent = Extract<JobEvent, { event: 'progress' }>;

/** Returns a progress event for each job that changed since the last call. */
export function collectProgress(state: AssignerState, at: EpochMs, now: number): ProgressEvent[] {
  const events: ProgressEvent[] = [];
  let context: WaitingContext | undefined;
  for (const job of state.jobs.values()) {
    if (!job.progressed) continue;
    job.progressed = false;
    context ??= createWaitingContext(state, now, at);
    events.push(toProgressEvent(job, countPlaces(state, job), at, explainWaiting(state, job, context)));
  }
  return events;
}

function toProgressEvent(job: TrackedJob, slots: number, at: EpochMs, waiting?: Waiting): ProgressEvent {
  const { record, counts } = job;
  const failed = countFailedItems(job);
  const remaining = record.items - counts.committed - failed;
  const canEstimate = job.msPerItem !== undefined && record.sealed && slots > 0;
  return {
    event: 'progress',
    job: record.spec.job,
    at,
    committed: counts.committed,
    failed,
    items: record.items,
    sealed: record.sealed,
    running: job.liveAttempts,
    waiting,
    ...(canEstimate ? { etaMs: Math.round((Math.max(0, remaining) * (job.msPerItem ?? 0)) / slots) } : {}),
  };
}
