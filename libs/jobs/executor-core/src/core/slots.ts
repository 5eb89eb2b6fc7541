import type { Place } from '@das/contracts';
import { move } from '@das/kernel';
import { mayPass } from './attempt-table.js';
import { type AttemptEntry, type AttemptState, attemptTransitions } from './attempt.js';
import { type ExecutorEffect, type ExecutorState, type Step, toStep } from './executor-state.js';

/**
 * Starts queued attempts in the free slots, in the order of their arrival. The leader has already chosen this order.
 * No attempt passes one that waits for more slots or GPUs. Otherwise, narrow attempts could delay a wide one forever.
 */
export function startNext(state: ExecutorState): Step {
  const { attempts } = state;
  if (state.holdFull || (state.draining && !state.lends) || attempts.queued.size === 0) return toStep(state);
  const effects: ExecutorEffect[] = [];
  let free = findRoom(state);
  let extras = attempts.unshared.values().filter(isExtra).toArray().length;
  for (const queued of attempts.queued.values()) {
    free = subtract(state, free, queued);
    if (!mayStart(queued, free, state.slots - extras)) {
      if (attempts.passing === 0) break;
      continue;
    }
    if (isExtra(queued)) extras += 1;
    const running = move<AttemptState, AttemptEntry>(attemptTransitions, queued, 'running', 'executor');
    const attempt = { ...running, slot: attempts.findFreeSlot() };
    attempts.set(attempt);
    effects.push({ kind: 'start', attempt });
  }
  return { state, effects, verdict: 'accepted' };
}

type Room = Pick<ExecutorState, 'slots' | 'gpus'>;

const isExtra = ({ assignment }: AttemptEntry): boolean => assignment.isExtra === true;

/** `free` is the room that the attempt would leave. The node limits extra attempts itself, because a new leader may not know all of them. */
function mayStart(attempt: AttemptEntry, free: Room, freeExtras: number): boolean {
  const { gpus = 0 } = attempt.assignment;
  if (isExtra(attempt)) return freeExtras > 0 && (gpus === 0 || free.gpus >= 0);
  // An attempt in a lent slot waits for nothing, because the attempts before it may wait for its job.
  return mayPass(attempt) || (free.slots >= 0 && free.gpus >= 0);
}

/**
 * Returns the room that is left next to one more attempt. An attempt that exceeds the node, which can happen after a restart with other
 * settings, counts as the whole node. So it starts and is rejected, instead of blocking the queue.
 */
function subtract(node: ExecutorState, free: Room, { assignment }: AttemptEntry): Room {
  const { place, slots = 1, gpus = 0 } = assignment;
  if (place !== undefined && node.attempts.places.countSpare(place) > 0) return free;
  return { slots: free.slots - Math.min(slots, node.slots), gpus: free.gpus - Math.min(gpus, node.gpus) };
}

const findUnsharedRoom = (state: ExecutorState): Room =>
  state.attempts.unshared.values().reduce<Room>((free, attempt) => subtract(state, free, attempt), state);

function findRoom(state: ExecutorState): Room {
  const { slots, gpus } = findUnsharedRoom(state);
  return { slots: slots - state.attempts.places.slots, gpus };
}

/** Returns how many slots the workers with places may use, because no other attempt runs in them. */
export const countSlotsForPlaces = (state: ExecutorState): number => findUnsharedRoom(state).slots;

/** Returns how many further attempts with one slot would start immediately. With `place`, counts places, as long as a whole slot is free. */
export function countFreeSlots(state: ExecutorState, place?: Place): number {
  if (state.holdFull || state.draining || state.attempts.queued.size > 0) return 0;
  const free = Math.floor(findRoom(state).slots);
  return place === undefined || free <= 0 ? free : free * place.perWorker + state.attempts.places.countSpare(place);
}
