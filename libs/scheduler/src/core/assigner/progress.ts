import { type JobEvent, type Waiting, calculateStartGapMs } from '@das/contracts';
import type { EpochMs } from '@das/kernel';
import { countJobSlots } from './slots.js';
import { type AssignerState, type LiveAttempt, type TrackedJob, countFailedItems } from './state.js';
import { countQueued } from './copies/next-parts.js';
import { countLostSlots, listNodesInPlace } from './conditions/outlook.js';
import { countUsableSlots } from './conditions/usable-slots.js';
import { type WaitingContext, explainWaiting, createWaitingContext } from './conditions/waiting.js';

type ProgressEvent = Extract<JobEvent, { event: 'progress' }>;

/** An item that has run for at most this time does not disprove an estimate (ms). */
const slowItemMs = 5_000;

/** Returns whether the item of an attempt has run for longer than the estimate. The speed of the other items does not predict its end. */
const disprovesEstimate = ({ itemMs }: LiveAttempt, etaMs: number): boolean => itemMs > Math.max(etaMs, slowItemMs);

/** Records for how long the current item of an attempt has run. */
export function recordItemTime(job: TrackedJob, live: LiveAttempt, itemMs: number): void {
  if (itemMs > slowItemMs) job.slowAttempts.set(live, -itemMs, 0);
  else if (live.itemMs > slowItemMs) job.slowAttempts.delete(live);
  live.itemMs = itemMs;
  if (job.etaMs !== undefined && disprovesEstimate(live, job.etaMs)) job.progressed = true;
}

/** Returns a progress event for each job that changed since the last call. */
export function collectProgress(state: AssignerState, at: EpochMs, now: number): ProgressEvent[] {
  const events: ProgressEvent[] = [];
  let context: WaitingContext | undefined;
  for (const job of state.jobs.values()) {
    if (!job.progressed) continue;
    job.progressed = false;
    context ??= createWaitingContext(state, now, at);
    job.etaMs = estimateLeftMs(job, countEffectiveSlots(state, job));
    events.push(
      toProgressEvent(job, at, job.liveAttempts - countQueued(state, job), explainWaiting(state, job, context)),
    );
  }
  return events;
}

/** The time per item is measured in place, so a slot of a copy counts only with its pace. */
function countEffectiveSlots(state: AssignerState, job: TrackedJob): number {
  const slots = countUsableSlots(state, job);
  if (job.fits.limited.size === 0 || !job.fits.hasNodeInPlace) return slots;
  const inPlace = listNodesInPlace(state, job).reduce((sum, node) => sum + countJobSlots(job, node), 0);
  return Math.max(Math.min(slots, inPlace), slots - countLostSlots(state, job));
}

function estimateLeftMs(job: TrackedJob, slots: number): number | undefined {
  const { record, counts, msPerItem } = job;
  if (msPerItem === undefined || !record.sealed || slots === 0) return undefined;
  const remaining = Math.max(0, record.items - counts.committed - countFailedItems(job));
  const { rate } = record.spec.options;
  const etaMs = Math.round(remaining * Math.max(msPerItem / slots, rate === undefined ? 0 : calculateStartGapMs(rate)));
  const slowest = job.slowAttempts.peek();
  return slowest !== undefined && disprovesEstimate(slowest, etaMs) ? undefined : etaMs;
}

function toProgressEvent(job: TrackedJob, at: EpochMs, running: number, waiting?: Waiting): ProgressEvent {
  const { record, counts, etaMs } = job;
  return {
    event: 'progress',
    job: record.spec.job,
    at,
    committed: counts.committed,
    failed: countFailedItems(job),
    items: record.items,
    sealed: record.sealed,
    running,
    waiting,
    ...(etaMs === undefined ? {} : { etaMs }),
  };
}
