import { countNeededSlots } from '@das/contracts';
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
