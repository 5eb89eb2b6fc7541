import { countNeededSlots, fitsAnySlot, getOpenInput, isLargeEnough } from '@das/contracts';
import { countOpen } from '../queues/tracked-node.js';
import { countAttemptSlots } from '../slots.js';
import {
  type AssignerState,
  type TrackedJob,
  type TrackedNode,
  type TrackedPart,
  countOnce,
  countSlots,
} from '../state.js';

/*
 * Decides whether an attempt fits on a node, next to the attempts that the node has. A wide attempt, which has several slots, is assigned as
 * soon as one slot is free. It then waits on its node, and the node receives nothing else until all these slots are free.
 */

/**
 * - `fits`: the attempt can start at once, or as soon as an attempt ends that is expected to end now.
 * - `gathers`: a slot is free, and the attempt can wait on the node until narrower attempts free the others.
 * - `full`: no slot is free. The next free slot should be kept for the attempt.
 * - `blocked`: the attempt needs GPUs that are in use, or the slots of an attempt that is at least as wide. It gets them all at once when
 *   such an attempt ends, so other jobs can use the free slots.
 */
export type Room = 'fits' | 'gathers' | 'full' | 'blocked';

/** Returns the room for a part of the job on a node that can receive a part (see `hasRoom`). */
export function findRoom(node: TrackedNode, job: TrackedJob, part: TrackedPart | undefined): Room {
  const { gpus = 0 } = job.record.spec.options;
  const slots = countAttemptSlots(job, node, part);
  const free = node.slots - countOpen(node);
  // Only the simplest attempts are assigned in advance, and only if their duration is known. A client waits for each item of an open job,
  // so such an item must not wait behind a slow one while another node becomes free.
  const mayQueue = job.msPerItem !== undefined && getOpenInput(job.record.spec) === undefined;
  if (slots === 1 && gpus === 0) return free > 0 || mayQueue ? 'fits' : 'full';
  let [wideSlots, usedGpus] = [0, 0];
  for (const attempt of node.live.values()) {
    if (attempt.committing) continue;
    usedGpus += attempt.gpus;
    if (slots > 1 && attempt.slots >= slots) wideSlots += attempt.slots;
  }
  if (usedGpus + gpus > node.gpus || wideSlots + slots > node.slots) return 'blocked';
  if (free >= slots) return 'fits';
  return free > 0 ? 'gathers' : 'full';
}

/** Returns how many attempts of the job the cluster could run at the same time if it had no other jobs. */
export function countPlaces(state: AssignerState, { record }: TrackedJob): number {
  const { options } = record.spec;
  if (fitsAnySlot(options)) return countSlots(state);
  return countOnce(state, options, (node) => {
    if (!isLargeEnough(options, node)) return 0;
    const forGpus = options.gpus ? node.gpus / options.gpus : Number.POSITIVE_INFINITY;
    return Math.floor(Math.min(node.slots / countNeededSlots(options, node), forGpus));
  });
}
