import { type Assignment, type JobSpec, type TimeSlice, countRunningCalls } from '@das/contracts';
import { canEndWith } from '../first-assignment.js';
import { calculateGrownTargetMs, getCutConfig, toBudgetMs } from './capacity/budget.js';
import { describeAdmission } from './conditions/quotas.js';
import { countUsableSlots, needsJobSlots } from './conditions/usable-slots.js';
import { calculateTargetMs } from './part-size.js';
import { countAttemptSlots } from './slots.js';
import type { AssignerState } from './state.js';
import type { LiveAttempt } from './tracker/tracked-node.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import type { TrackedPart } from './tracker/job-parts.js';

/** Returns whether the job can succeed as soon as this part is committed. The store checks this again. */
function isLast({ record, parts }: TrackedJob, { kind }: TrackedPart): boolean {
  if (parts.size > 1 || record.cut < record.items || (kind === 'gather' && !parts.ensured.has('gather'))) return false;
  return canEndWith(record, kind);
}

/** A job with less work has few parts, so their commits hardly wait for each other if each of them locks the job (ms). */
const shortJobMs = 1_000;

/** The parts of a short job run at the same time, so any of them can be the last one. */
function isOfShortJob({ earlierTimes }: AssignerState, { record }: TrackedJob, { kind }: TrackedPart): boolean {
  const workMs = record.items * (earlierTimes.find(record.spec) ?? Infinity);
  return kind === 'map' && workMs <= shortJobMs && canEndWith(record, kind);
}

/**
 * Ratio of the time slice of a part to the expected duration of the part. It is small, so that a slow slot soon returns the items that it
 * has not started. Other slots then run these items.
 */
const sliceFactor = 1.5;

/** Returns false for a command that reads many items at a time. If it stopped, it would lose the items that it has not finished. */
export const canStopBetweenItems = ({ command }: JobSpec): boolean => command === undefined || command.perItem;

/**
 * Maximum number of parts for each slot into which the rest of a part is divided. A few slow items predict little about the next ones, and
 * each part has a cost. If the next items are slow too, the time slices of the new parts divide them again.
 */
const restPartsPerSlot = 2;
/** The rests of all live attempts of a job become about this many parts at most, because the leader keeps each open part in memory. */
const restPartsMax = 32_000;

/** Returns the time slice of a map part. A part has no time slice if the user chose the size of the parts. */
function createTimeSlice(state: AssignerState, job: TrackedJob, part: TrackedPart): TimeSlice | undefined {
  if (job.record.spec.options.itemsPerPart !== undefined) return undefined;
  const config = getCutConfig(state, job);
  const { firstMs, leastMs } = config;
  const { options } = job.record.spec;
  const callMs = (job.times.msPerItem ?? 0) * (options.batchSize ?? 1);
  const targetMs = calculateTargetMs({ itemsPerSlot: countRunningCalls(options), msPerItem: callMs }, config);
  const slots = Math.max(1, countUsableSlots(state, job));
  const partsMax = Math.min(restPartsPerSlot * slots, Math.max(2, Math.floor(restPartsMax / job.attempts.count)));
  // If a first part has a rest, its job is large enough for all slots.
  const partMs = job.times.msPerItem === undefined ? Math.max(targetMs, toBudgetMs(state, slots)) : targetMs;
  const rest = { partMs, ...(canStopBetweenItems(job.record.spec) && { partsMax }) };
  if (job.times.msPerItem === undefined) return { runMs: Math.min(firstMs, targetMs), ...rest };
  const items = part.to - part.from;
  const longestMs = Math.max(targetMs, calculateGrownTargetMs(state, job, items));
  const expectedMs = Math.min(longestMs, Math.max(leastMs, items * job.times.msPerItem));
  return { runMs: sliceFactor * expectedMs, ...rest };
}

export function toAssignment(state: AssignerState, job: TrackedJob, part: TrackedPart, live: LiveAttempt): Assignment {
  const { kind, from, to, tries } = part;
  const slots = live.place ? countAttemptSlots(job, state.nodes.get(live.node)!) : live.slots;
  const common = {
    ...live.ref,
    from,
    to,
    tries,
    ...(part.pauses > 0 && { pauses: part.pauses }),
    ...describeAdmission(job, live),
    ...(part.repeat !== undefined && { isRepeat: true }),
    ...(job.record.sealed && { items: job.record.items }),
    ...(slots !== 1 && { slots }),
    ...(live.place && { place: live.place }),
    ...(live.isExtra && { isExtra: true }),
    ...(needsJobSlots(job) && { jobSlot: live.jobSlot }),
    ...(live.gpus > 0 && { gpus: live.gpus }),
    ...job.extension?.describeAttempt(live).sent,
    ...((isLast(job, part) || live.place !== undefined || isOfShortJob(state, job, part)) && { mayEndJob: true }),
  };
  if (kind !== 'map') return { ...common, kind };
  const lines = job.input.selectLines(from, to);
  const items = { ...common, kind, ...(lines !== undefined && { lines }) };
  if (live.place !== undefined) return items;
  return live.isSpeculative
    ? { ...items, isSpeculative: true }
    : { ...items, timeSlice: createTimeSlice(state, job, part) };
}
