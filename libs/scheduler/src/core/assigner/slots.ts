import type { AssignerState, LiveAttempt, TrackedJob, TrackedNode } from './state.js';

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

/** Returns the number of attempts that use a slot of the node or wait for one. */
export function countOpen({ live, slots }: TrackedNode): number {
  if (live.size < slots) return live.size;
  let committing = 0;
  for (const attempt of live.values()) if (attempt.committing) committing += 1;
  return committing > committingMax * slots ? live.size : live.size - committing;
}

/** Returns the time at which the attempt is expected to end. Returns Infinity if this time is unknown. */
const expectEnd = ({ endsAt }: LiveAttempt, now: number): number =>
  endsAt + overdueMs < now ? Number.POSITIVE_INFINITY : endsAt;

/**
 * Returns the time at which the next slot of the node is expected to be free: `now` if a slot is free, and Infinity if the running attempts
 * have an unknown duration.
 */
function estimateNextFreeSlot(node: TrackedNode, now: number): number {
  const { live, slots } = node;
  if (countOpen(node) < slots) return now;
  const ends = [...live.values()].filter(({ committing }) => !committing).map((attempt) => expectEnd(attempt, now));
  return Math.max(now, ends.sort((a, b) => b - a)[slots - 1] ?? now);
}

/**
 * Returns the time at which a part with this many items is expected to end, if the node receives it now. Returns Infinity if the time per
 * item is unknown.
 */
export const estimateEnd = (node: TrackedNode, job: TrackedJob, items: number, now: number): number =>
  job.msPerItem === undefined ? Number.POSITIVE_INFINITY : estimateNextFreeSlot(node, now) + items * job.msPerItem;

/** Returns whether an attempt uses or waits for all slots of the node. */
export function isReserved({ live }: TrackedNode): boolean {
  for (const { alone, committing } of live.values()) if (alone && !committing) return true;
  return false;
}

/** Returns whether the node can receive a part: a slot is free, or will be free soon. */
export function hasRoom({ config }: AssignerState, node: TrackedNode, now: number): boolean {
  const { live, slots, draining } = node;
  if (draining || slots === 0 || isReserved(node)) return false;
  const open = countOpen(node);
  if (open < slots) return true;
  if (open >= (1 + config.queuedParts) * slots) return false;
  let busy = 0;
  for (const attempt of live.values())
    if (!attempt.committing && expectEnd(attempt, now) > now + config.queuedMs) busy += 1;
  return busy < slots;
}

/** Returns whether a node with room can receive a part of this job. If the duration of the part is unknown, a slot must be free. */
export const hasRoomFor = (node: TrackedNode, job: TrackedJob): boolean =>
  job.msPerItem !== undefined || countOpen(node) < node.slots;

/**
 * Returns the time at which a full node is expected to have room for a waiting job. Returns undefined if no job waits or no estimate
 * exists.
 */
export function estimateNextRoom({ config, nodes, ready }: AssignerState, now: number): number | undefined {
  if (ready.isEmpty) return undefined;
  let next = Number.POSITIVE_INFINITY;
  for (const node of nodes.values())
    if (!node.draining && node.slots > 0) next = Math.min(next, estimateNextFreeSlot(node, now) - config.queuedMs);
  return next > now && next < Number.POSITIVE_INFINITY ? next : undefined;
}
