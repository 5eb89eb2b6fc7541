import {
  type Place,
  countNeededSlots,
  countUsedRetries,
  findPlace,
  fitsAnySlot,
  getHostSlots,
  isWithheld,
  limits,
  slotStep,
} from '@das/contracts';
import type { AssignerState } from './state.js';
import type { TrackedJob } from './tracker/tracked-job.js';
import type { TrackedNode } from './tracker/tracked-node.js';
import type { TrackedPart } from './tracker/job-parts.js';

/** Returns the slots of the node, as far as the option `hosts` and a reservation leave them to the job. */
export const countJobSlots = (
  { record: { spec } }: TrackedJob,
  { node: name, slots, isReserved }: TrackedNode,
): number =>
  isReserved && isWithheld(spec.options, { name, isReserved }) ? 0 : Math.min(slots, getHostSlots(spec.options, name));

/** The key of the sum for all jobs that name no node. */
const unnamed = {};

/** Returns the size of the cluster as the job sees it: the sum of {@link countJobSlots}. */
export function countOfferedSlots(state: AssignerState, job: TrackedJob): number {
  const { hosts, placement } = job.record.spec.options;
  return state.nodes.countOnce(hosts ?? placement ?? unnamed, (node) => countJobSlots(job, node));
}

/**
 * Returns how many attempts of the job its `concurrency` permits on the node. Returns undefined if only the slots of the node limit them.
 */
export function findWorkersMax(job: TrackedJob, node: TrackedNode): number | undefined {
  const { crowding } = job;
  const { spec } = job.record;
  const { concurrency } = spec.options;
  if (typeof concurrency !== 'string' && crowding === 1) return undefined;
  const slots = countJobSlots(job, node);
  const wanted = typeof concurrency === 'string' ? countPerNode(concurrency, slots) : slots * crowding;
  const most = mayShareSlots(spec) ? Math.max(slots, limits.workersPerNodeMax) : slots;
  return Math.max(1, Math.min(most, Math.ceil(wanted)));
}

function countPerNode(text: string, slots: number): number {
  if (text === 'max') return Number.POSITIVE_INFINITY;
  if (text.endsWith('/node')) return Number.parseInt(text, 10);
  return text.endsWith('%') ? (slots * Number.parseFloat(text)) / 100 : slots + Number(text);
}

/** A job that requests cores, GPUs or memory for each worker would not get them in a part of a slot. */
export const mayShareSlots = ({ mayExceedSlots, options }: TrackedJob['record']['spec']): boolean =>
  mayExceedSlots === true && fitsAnySlot(options);

/**
 * Returns the number of slots that an attempt of the job occupies on the node. After an item was stopped for memory, this number at least
 * doubles with each retry, and the last retry has all slots. It is a fraction if the job has more workers on the node than there are slots.
 */
export function countAttemptSlots(job: TrackedJob, node: TrackedNode, part?: TrackedPart): number {
  const { options } = job.record.spec;
  const workers = (part?.kind ?? 'map') === 'map' && part?.needsMemory !== true ? (findWorkersMax(job, node) ?? 0) : 0;
  const all = countJobSlots(job, node);
  if (all > 0 && workers > all) return Math.floor(all / workers / slotStep) * slotStep;
  const slots = countNeededSlots(options, node);
  if (part?.needsMemory !== true || slots >= all) return slots;
  const factor = Math.max(2, (all / slots) ** (1 / options.retries));
  return Math.min(all, Math.round(slots * factor ** countUsedRetries(part)));
}

/** Returns the place that an attempt of the part takes. Without `part`, it is the next part that is cut. */
export function findPartPlace(job: TrackedJob, part?: TrackedPart): Place | undefined {
  const needsWorker = part !== undefined && (part.to - part.from > 1 || part.runsAlone || part.needsMemory);
  return needsWorker ? undefined : findPlace(job.record);
}

/** A retry waits at most this long for more slots (ms). It blocks a node meanwhile, and an item there may never end. */
const wideWaitMsMax = 600_000;

/** Must be called before the next part of a job looks for a node. After its wait, a wide retry runs like any other, and so ends. */
export function limitWideWait(job: TrackedJob, part: TrackedPart | undefined, now: number): void {
  if (part?.needsMemory !== true) return;
  job.wideUntil = part.wideUntil ??= now + wideWaitMsMax;
  part.needsMemory = now < part.wideUntil;
}
