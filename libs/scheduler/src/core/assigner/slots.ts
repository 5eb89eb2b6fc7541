import { countNeededSlots } from '@das/contracts';
import { estimateFreeSlots } from './queues/tracked-node.js';
import type { TrackedJob, TrackedNode, TrackedPart } from './state.js';

/**
 * Returns the number of slots that an attempt of the job occupies on the node. After an item was stopped for memory, this number at least
 * doubles with each retry, and the last retry has all slots.
 */
export function countAttemptSlots({ record }: TrackedJob, node: TrackedNode, part?: TrackedPart): number {
  const { options } = record.spec;
  const slots = countNeededSlots(options, node);
  if (part?.needsMemory !== true || slots >= node.slots) return slots;
  const factor = Math.max(2, (node.slots / slots) ** (1 / options.retries));
  return Math.min(node.slots, Math.round(slots * factor ** part.tries));
}

/**
 * Returns the time at which a part with this many items is expected to end, if the node receives it now. Returns Infinity if the time per
 * item is unknown.
 */
export const estimateEnd = (node: TrackedNode, job: TrackedJob, items: number, slots: number, now: number): number =>
  job.msPerItem === undefined ? Number.POSITIVE_INFINITY : estimateFreeSlots(node, slots, now) + items * job.msPerItem;
