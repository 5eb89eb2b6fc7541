import { countNeededSlots, fitsAnySlot, limits } from '@das/contracts';
import type { TrackedJob, TrackedNode, TrackedPart } from './state.js';

/** Fractions of a slot are multiples of this one. It is a power of two, so that their sums are exact. */
const slotStep = 2 ** -12;

/**
 * Returns how many attempts of the job its `concurrency` permits on the node. Returns undefined if only the slots of the node limit them.
 */
export function findWorkersMax({ record: { spec }, crowding }: TrackedJob, { slots }: TrackedNode): number | undefined {
  const { concurrency } = spec.options;
  if (typeof concurrency !== 'string' && crowding === 1) return undefined;
  const wanted = typeof concurrency === 'string' ? countPerNode(concurrency, slots) : slots * crowding;
  const most = mayShareSlots(spec) ? Math.max(slots, limits.workersPerNodeMax) : slots;
  return Math.max(1, Math.min(most, Math.ceil(wanted)));
}

function countPerNode(text: string, slots: number): number {
  if (text === 'max') return Number.POSITIVE_INFINITY;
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
  if (node.slots > 0 && workers > node.slots) return Math.floor(node.slots / workers / slotStep) * slotStep;
  const slots = countNeededSlots(options, node);
  if (part?.needsMemory !== true || slots >= node.slots) return slots;
  const factor = Math.max(2, (node.slots / slots) ** (1 / options.retries));
  return Math.min(node.slots, Math.round(slots * factor ** part.tries));
}
