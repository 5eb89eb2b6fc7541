import { countNeededSlots } from '@das/contracts';
import type { AssignerConfig } from './config.js';
import type { LiveAttempt, TrackedJob, TrackedNode, TrackedPart } from './state.js';

/*
 * Estimates when the slots of a node are free. The next part is assigned shortly before that, so that the slot does not wait for the
 * assignment.
 */

/** If an attempt exceeds its expected end by more than this time, its duration counts as unknown (ms). */
const overdueMs = 50;
/**
 * Maximum number of finished attempts per slot that wait for their commit. These attempts use no slot. But every heartbeat lists them, so
 * their number must stay limited while the storage is unavailable.
 */
const committingMax = 100;

/** Returns the number of slots that the attempts of the node use or wait for. */
export const countOpen = (node: TrackedNode): number => (node.open ??= sumOpen(node));

function sumOpen({ live, slots }: TrackedNode): number {
  let [open, committing] = [0, 0];
  for (const attempt of live.values()) {
    if (attempt.committing) committing += 1;
    else open += attempt.slots;
  }
  return committing > committingMax * slots ? open + committing : open;
}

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

/** Returns the time at which the attempt is expected to end. Returns Infinity if this time is unknown. */
const expectEnd = ({ endsAt }: LiveAttempt, now: number): number =>
  endsAt + overdueMs < now ? Number.POSITIVE_INFINITY : endsAt;

/**
 * Returns the time at which `wanted` slots of the node are expected to be free: `now` if they are free, and Infinity if the running attempts
 * have an unknown duration.
 */
function estimateFreeSlots(node: TrackedNode, wanted: number, now: number): number {
  if (countOpen(node) + wanted <= node.slots) return now;
  const open = [...node.live.values()].filter(({ committing }) => !committing);
  let missing = open.reduce((sum, { slots }) => sum + slots, wanted - node.slots);
  // Usually the first end is enough, so sorting all attempts would take longer.
  let at = now;
  while (missing > 0 && open.length > 0) {
    const first = open.reduce((one, other) => (expectEnd(other, now) < expectEnd(one, now) ? other : one));
    open.splice(open.indexOf(first), 1);
    missing -= first.slots;
    at = Math.max(now, expectEnd(first, now));
  }
  return at;
}

/**
 * Returns the time at which a part with this many items is expected to end, if the node receives it now. Returns Infinity if the time per
 * item is unknown.
 */
export const estimateEnd = (node: TrackedNode, job: TrackedJob, items: number, slots: number, now: number): number =>
  job.msPerItem === undefined ? Number.POSITIVE_INFINITY : estimateFreeSlots(node, slots, now) + items * job.msPerItem;

/** Returns whether the node can receive a part: a slot is free, or will be free soon. */
export function hasRoom(config: AssignerConfig, node: TrackedNode, now: number): boolean {
  const { live, slots, draining } = node;
  if (draining || slots === 0) return false;
  const open = countOpen(node);
  if (open < slots) return true;
  if (open >= (1 + config.queuedParts) * slots) return false;
  let busy = 0;
  for (const attempt of live.values())
    if (!attempt.committing && expectEnd(attempt, now) > now + config.queuedMs) busy += attempt.slots;
  return busy < slots;
}

/** Returns the time at which a full node is expected to have room. Returns Infinity if no estimate exists. */
export const estimateRoom = ({ queuedMs }: AssignerConfig, node: TrackedNode, now: number): number =>
  node.draining || node.slots === 0 ? Number.POSITIVE_INFINITY : estimateFreeSlots(node, 1, now) - queuedMs;
