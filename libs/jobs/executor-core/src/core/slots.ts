import { type Place, TakenPlaces } from '@das/contracts';
import { move } from '@das/kernel';
import { type AttemptEntry, type AttemptState, attemptTransitions } from './attempt.js';
import { type ExecutorEffect, type ExecutorState, type Step, countInState, toStep } from './executor-state.js';

/**
 * Starts queued attempts in the free slots, in the order of their arrival. The leader has already chosen this order.
 * No attempt passes one that waits for more slots or GPUs. Otherwise, narrow attempts could delay a wide one forever.
 */
export function startNext(state: ExecutorState): Step {
  if (state.holdFull || state.draining) return toStep(state);
  const all = [...state.attempts.values()];
  if (!all.some((attempt) => attempt.state === 'queued')) return toStep(state);
  const running = all.filter((attempt) => attempt.state === 'running');
  const effects: ExecutorEffect[] = [];
  const attempts = new Map(state.attempts);
  const busy = new Set(running.map(({ slot }) => slot));
  const places = new TakenPlaces();
  let free = subtract(state, running, places);
  let extras = running.filter(isExtra).length;
  let slot = 0;
  for (const queued of state.attempts.values()) {
    if (queued.state !== 'queued') continue;
    free = subtract(state, [queued], places, free);
    if (!mayStart(queued, free, state.slots - extras)) continue;
    if (isExtra(queued)) extras += 1;
    while (busy.has(slot)) slot += 1;
    busy.add(slot);
    const attempt = { ...move<AttemptState, AttemptEntry>(attemptTransitions, queued, 'running', 'executor'), slot };
    attempts.set(attempt.key, attempt);
    effects.push({ kind: 'start', attempt });
  }
  return effects.length === 0 ? toStep(state) : { state: { ...state, attempts }, effects, verdict: 'accepted' };
}

type Room = Pick<ExecutorState, 'slots' | 'gpus'>;

const isExtra = ({ assignment }: AttemptEntry): boolean => assignment.isExtra === true;

/** `free` is the room that the attempt would leave. The node limits extra attempts itself, because a new leader may not know all of them. */
function mayStart(attempt: AttemptEntry, free: Room, freeExtras: number): boolean {
  const { slots, gpus = 0 } = attempt.assignment;
  if (isExtra(attempt)) return freeExtras > 0 && (gpus === 0 || free.gpus >= 0);
  // An attempt in a lent slot waits for nothing, because the attempts before it may wait for its job.
  return slots === 0 || (free.slots >= 0 && free.gpus >= 0);
}

/**
 * Returns the room that is left next to the attempts. An attempt that exceeds the node, which can happen after a restart with other
 * settings, counts as the whole node. So it starts and is rejected, instead of blocking the queue. Records their places in `places`.
 */
function subtract(
  node: Room,
  attempts: readonly AttemptEntry[],
  places: TakenPlaces,
  { slots, gpus }: Room = node,
): Room {
  for (const { assignment } of attempts) {
    const { place } = assignment;
    const needed = Math.min(assignment.slots ?? 1, node.slots);
    if (place === undefined || places.countSpare(place) === 0) slots -= needed;
    if (place !== undefined) places.take(place, needed);
    gpus -= Math.min(assignment.gpus ?? 0, node.gpus);
  }
  return { slots, gpus };
}

/** Returns how many further attempts with one slot would start immediately. With `place`, counts places, as long as a whole slot is free. */
export function countFreeSlots(state: ExecutorState, place?: Place): number {
  if (state.holdFull || state.draining || countInState(state, 'queued') > 0) return 0;
  const running = [...state.attempts.values()].filter((attempt) => attempt.state === 'running');
  const places = new TakenPlaces();
  const free = Math.floor(subtract(state, running, places).slots);
  return place === undefined || free <= 0 ? free : free * place.perWorker + places.countSpare(place);
}
