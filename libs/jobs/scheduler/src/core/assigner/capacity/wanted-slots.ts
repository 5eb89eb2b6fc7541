import { lacksNodes } from '@das/contracts';
import type { WaitingJob } from '../conditions/waiting.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { getAttemptsMax } from '../conditions/usable-slots.js';

/** A further slot is worthwhile if it has work for this time (ms). A new machine needs about as long to start. */
const workPerSlotMs = 60_000;

/** Returns the number of slots that all jobs use or wait for. It includes the slots in use, so an autoscaler keeps busy nodes. */
export function countWantedSlots({ jobs }: AssignerState, waiting: readonly WaitingJob[]): number {
  const blocked = waiting.filter((one) => lacksNodes(one.waiting)).flatMap(({ job }) => jobs.get(job) ?? []);
  let slots = 0;
  for (const job of jobs.active.values()) slots += job.attempts.slots;
  for (const job of blocked) slots += countFurtherSlots(job);
  return Math.ceil(slots);
}

function countFurtherSlots(job: TrackedJob): number {
  const { record, pending } = job;
  const { msPerItem = workPerSlotMs } = job.times;
  const uncut = Math.ceil((record.items - record.cut) * Math.min(1, msPerItem / workPerSlotMs));
  const attempts = Math.min(pending.size + uncut, getAttemptsMax(job) - job.attempts.count);
  return attempts * (record.spec.options.cpus ?? 1);
}
