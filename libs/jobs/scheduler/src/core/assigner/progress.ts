import { type JobEvent, calculateStartGapMs, hasNodeStatistics, summarizeShares } from '@das/contracts';
import type { EpochMs } from '@das/kernel';
import type { AssignerState } from './state.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import { countUsableSlots } from './conditions/usable-slots.js';
import { type WaitingContext, explainWaiting, createWaitingContext } from './conditions/waiting.js';

type ProgressEvent = Extract<JobEvent, { event: 'progress' }>;

/** Returns a progress event for each job that changed since the last call. A job in the backlog gets its first one when it leaves it. */
export function collectProgress(state: AssignerState, at: EpochMs, now: number): ProgressEvent[] {
  const events: ProgressEvent[] = [];
  let context: WaitingContext | undefined;
  for (const job of state.jobs.active.values()) {
    if (!job.progress.isDue) continue;
    context ??= createWaitingContext(state, now, at);
    const load = { running: job.attempts.count, slots: countUsableSlots(state, job) };
    const { running, slots } = job.extension?.correctLoad(load) ?? load;
    const etaMs = job.progress.report(estimateLeftMs(job, slots));
    const { record, results } = job;
    const event: ProgressEvent = {
      event: 'progress',
      job: record.spec.job,
      at,
      committed: results.committed,
      failed: results.failed,
      items: record.items,
      sealed: record.sealed,
      running,
      waiting: explainWaiting(state, job, context),
      ...(etaMs !== undefined && { etaMs }),
      ...listShares(job),
    };
    if (job.progress.isNews(running === 0 ? JSON.stringify({ ...event, at: 0 }) : undefined)) events.push(event);
  }
  return events;
}

/** One line of progress has no room for more machines. */
const sharesMax = 5;

function listShares({ record: { spec }, results }: TrackedJob): Pick<ProgressEvent, 'shares'> {
  if (!hasNodeStatistics(spec)) return {};
  const ofNodes = [...results.shares].map(([name, items]) => ({ name, items }));
  const shares = summarizeShares(spec, ofNodes, sharesMax);
  return shares.machines.every(({ isSubmitter }) => isSubmitter) ? {} : { shares };
}

function estimateLeftMs({ record, results, times: { msPerItem } }: TrackedJob, slots: number): number | undefined {
  if (msPerItem === undefined || !record.sealed || slots === 0) return undefined;
  const remaining = Math.max(0, record.items - results.committed - results.failed);
  const { rate } = record.spec.options;
  return Math.round(remaining * Math.max(msPerItem / slots, calculateStartGapMs(rate)));
}
