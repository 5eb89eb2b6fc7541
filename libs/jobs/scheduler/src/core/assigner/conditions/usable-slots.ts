import { calculateStartGapMs, countNeededSlots } from '@das/contracts';
import { isSelective, isSuitable } from '../fit/admission.js';
import { findConcurrency } from './quotas.js';
import { isExcluded } from '../tracker/fit-transitions.js';
import { countJobSlots, countOfferedSlots, findWorkersMax, mayShareSlots } from '../slots.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedNode } from '../tracker/tracked-node.js';

/**
 * Returns how many attempts of the job could run at the same time if the cluster had no other jobs. A wide attempt counts once. The sizes
 * of parts and rests and the estimate of the remaining time all use this number.
 */
export const countUsableSlots = (state: AssignerState, job: TrackedJob): number =>
  Math.min(countWorkers(state, job), getAttemptsMax(job), findConcurrency(job));

/** Sets how many workers of the job share a slot. The number follows the nodes that can run the job. */
export function updateWorkersPerSlot(state: AssignerState, job: TrackedJob): void {
  const { spec } = job.record;
  const { concurrency } = spec.options;
  const room = typeof concurrency === 'number' && mayShareSlots(spec) ? countRoom(state, job) : 0;
  job.crowding = room > 0 ? Math.max(1, Number(concurrency) / room) : 1;
}

const countWorkers = (state: AssignerState, job: TrackedJob): number =>
  Math.round(countRoom(state, job) * job.crowding);

/** Returns whether the items of the job get a job slot, see {@link JobAttempts}. */
export const needsJobSlots = ({ record: { spec } }: TrackedJob): boolean =>
  spec.command !== undefined && spec.functions.map;

/** Returns how many live attempts the user permits. */
export function getAttemptsMax(job: TrackedJob): number {
  const { spec } = job.record;
  if (spec.paused === true) return 0;
  const { concurrency } = spec.options;
  return Math.min(typeof concurrency === 'number' ? concurrency : Number.POSITIVE_INFINITY, countRateSlots(job));
}

/** A job with a rate has enough slots for items of this duration (ms). Longer items are known from heartbeats before they end. */
const rateItemMs = 5_000;
/** The time of an item includes its wait for the start. Without this margin, each slot that waits would justify a further one. */
const rateMargin = 0.95;

/** Returns how many slots the rate of the job can keep busy (Little's law). Further slots would only wait for their start times. */
function countRateSlots({ record: { spec, state }, times: { msPerItem = 0 }, progress }: TrackedJob): number {
  const { rate, itemsPerSlot = 1, batchSize = 1 } = spec.options;
  if (rate === undefined || (state !== 'running' && state !== 'splitting')) return Number.POSITIVE_INFINITY;
  const slotMs = Math.max(msPerItem * batchSize, (progress.slowAttempts.peek()?.itemMs ?? rateItemMs) / itemsPerSlot);
  return Math.ceil((rateMargin * slotMs) / calculateStartGapMs(rate)) + (state === 'splitting' ? 1 : 0);
}

/** Returns how many attempts fit on the nodes that may run the job. */
function countRoom(state: AssignerState, job: TrackedJob): number {
  const { options } = job.record.spec;
  const isPerNode = typeof options.concurrency === 'string';
  const countOn = (node: TrackedNode | undefined): number => {
    if (node === undefined || node.draining || node.drained || !isSuitable(job, node)) return 0;
    const forGpus = options.gpus ? node.gpus / options.gpus : Number.POSITIVE_INFINITY;
    const slots = countJobSlots(job, node);
    const workers = isPerNode ? (findWorkersMax(job, node) ?? 0) : slots;
    const forSlots = workers > slots ? workers : slots / countNeededSlots(options, node);
    return slots && Math.floor(Math.min(workers, forSlots, forGpus));
  };
  let room = isSelective(job) || isPerNode ? state.nodes.countOnce(options, countOn) : countOfferedSlots(state, job);
  for (const [name, fit] of job.fits.limited) if (isExcluded(fit)) room -= countOn(state.nodes.get(name));
  return room;
}
