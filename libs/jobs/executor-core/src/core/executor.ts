import { type Assignment, endlessGraceMs } from '@das/contracts';
import { assertNever, deleteOldest, move } from '@das/kernel';
import { type AttemptEntry, type AttemptKey, type AttemptState, toAttemptKey, attemptTransitions } from './attempt.js';
import {
  type ExecutorEffect,
  type ExecutorEvent,
  type ExecutorState,
  type Step,
  type StopRequested,
  toStep,
} from './executor-state.js';
import { startNext } from './slots.js';

/** Maximum number of open attempts. A leader queues only a few per slot, so a higher number indicates an error of the sender. */
export const attemptsMax = 4_096;
/** Maximum number of ended attempts whose keys are kept. */
export const endedMax = 1_024;

/** Returns whether the attempt runs in the slot of an item that waits for it. */
export const isLoan = ({ slots, isExtra }: Assignment): boolean => slots === 0 && isExtra !== true;

/** Applies one event. Returns the changed state, and the effects in the order in which they must be performed. */
export function step(state: ExecutorState, event: ExecutorEvent): Step {
  switch (event.kind) {
    case 'restored':
      return toStep(restoreAttempts(state, event.assignments));
    case 'assigned':
      return onAssigned(state, event.term, event.assignments);
    case 'stopRequested':
      return onStopRequested(state, event);
    case 'finished':
      return startNext(finishRun(state, event.key));
    case 'committed':
      return startNext(endAttempt(state, event.key, 'finished'));
    case 'divided':
      return onDivided(state, event.key, event.kept);
    case 'returned':
      return startNext(endAttempt(state, event.key, 'abandoned'));
    case 'jobEnded':
      return onJobEnded(state, event);
    case 'bufferChanged':
      return startNext(Object.assign(state, { holdFull: event.full }));
    case 'draining':
      return returnQueued(Object.assign(state, { draining: true, lends: event.lends === true }));
    case 'drained':
      return returnQueued(state);
    case 'termRead':
      return onTermRead(state, event.term, event.highestTerm);
    default:
      return assertNever(event);
  }
}

/**
 * Adds the attempts that a previous run of this service finished. They need no slot. The first heartbeat lists them, so that the leader
 * does not assign their parts again.
 */
function restoreAttempts(state: ExecutorState, assignments: readonly Assignment[]): ExecutorState {
  for (const assignment of assignments)
    state.attempts.set({ key: toAttemptKey(assignment), state: 'committing', assignment });
  return state;
}

function onAssigned(state: ExecutorState, term: number, assignments: readonly Assignment[]): Step {
  if (term < state.highestTerm) return { ...toStep(state), verdict: 'staleTerm' };
  const effects = raiseTerm(state, term);
  const isRefused = state.draining && !(state.lends && assignments.every(isLoan));
  if (isRefused || state.attempts.size + assignments.length > attemptsMax)
    return { state, effects, verdict: 'draining' };
  for (const assignment of assignments) effects.push(...addAttempt(state, assignment));
  return prependEffects(effects, startNext(state));
}

/**
 * Adds an attempt. If it is already open, the assignment can only turn a queued attempt into an extra attempt. If it has already ended,
 * sends its report again.
 */
function addAttempt({ attempts, ended }: ExecutorState, assignment: Assignment): ExecutorEffect[] {
  const key = toAttemptKey(assignment);
  const open = attempts.get(key);
  if (open?.state === 'queued' && assignment.isExtra === true) attempts.set({ ...open, assignment });
  if (open !== undefined) return [];
  if (ended.has(key)) return [{ kind: 'repeatReport', key }];
  const attempt: AttemptEntry = { key, state: 'queued', assignment };
  attempts.set(attempt);
  return [{ kind: 'prepare', attempt }];
}

function onStopRequested(state: ExecutorState, { term, attempts, graceMs, isTakeBack }: StopRequested): Step {
  if (term < state.highestTerm) return { ...toStep(state), verdict: 'staleTerm' };
  const effects = raiseTerm(state, term);
  const named = [...new Set(attempts.map(toAttemptKey))].flatMap((key) => state.attempts.get(key) ?? []);
  if (isTakeBack === true) {
    const offers = named.map((attempt) => ({ kind: 'takeBack' as const, attempt }));
    return prependEffects([...effects, ...offers], toStep(state));
  }
  if (graceMs === undefined) return prependEffects(effects, stopAll(state, named));
  const started = named.filter((attempt) => attempt.state !== 'queued');
  const queued = named.filter((attempt) => attempt.state === 'queued');
  const limits = graceMs === endlessGraceMs ? [] : started.map((attempt) => ({ kind: 'limitWait' as const, attempt }));
  const running = started.filter((attempt) => attempt.state === 'running');
  const finishing = running.map((attempt) => ({ kind: 'finishEarly' as const, attempt, graceMs }));
  return prependEffects([...effects, ...limits, ...finishing], abandon(state, 'refuse', queued));
}

/** Accepts a higher term. The term is saved before the request is processed, so that it survives a restart. */
function raiseTerm(state: ExecutorState, term: number): ExecutorEffect[] {
  if (term === state.highestTerm) return [];
  state.highestTerm = term;
  return [{ kind: 'saveTerm', term }];
}

/**
 * Replaces the highest known term if the term of the store is lower. This happens only after the database was replaced. Ignores the reply
 * of the store if a higher term has arrived since the request for the term.
 */
function onTermRead(state: ExecutorState, term: number, highestTerm: number): Step {
  if (highestTerm !== state.highestTerm || term >= highestTerm) return toStep(state);
  state.highestTerm = term;
  return { ...toStep(state), effects: [{ kind: 'saveTerm', term }] };
}

function onJobEnded(state: ExecutorState, event: Extract<ExecutorEvent, { kind: 'jobEnded' }>): Step {
  const { job, belowGeneration = Number.POSITIVE_INFINITY, succeeded = false } = event;
  const isOver = ({ assignment, state: phase }: AttemptEntry): boolean =>
    assignment.generation < belowGeneration && !(succeeded && phase === 'committing');
  return stopAll(state, state.attempts.listOfJob(job).filter(isOver));
}

/**
 * Passes the slot of a divided attempt to the attempt of its kept items. If the reply of the store was late, the leader has possibly
 * assigned that attempt already. The worker then stops, so that the attempt does not run twice.
 */
function onDivided(state: ExecutorState, divided: AttemptKey, kept: Assignment | undefined): Step {
  const running = state.attempts.get(divided);
  const attempt = running && kept && { ...running, key: toAttemptKey(kept), assignment: kept };
  if (attempt === undefined || state.attempts.has(attempt.key) || state.ended.has(attempt.key))
    return stopAll(state, running === undefined ? [] : [running]);
  endAttempt(finishRun(state, divided), divided, 'finished').attempts.set(attempt);
  return { ...toStep(state), effects: [{ kind: 'continue', divided, attempt }] };
}

function abandon(state: ExecutorState, kind: 'stop' | 'refuse', attempts: readonly AttemptEntry[]): Step {
  for (const { key } of attempts) endAttempt(state, key, 'abandoned');
  return { ...toStep(state), effects: attempts.map((attempt) => ({ kind, attempt })) };
}

const stopAll = (state: ExecutorState, attempts: readonly AttemptEntry[]): Step =>
  prependEffects(abandon(state, 'stop', attempts).effects, startNext(state));

/** Returns the queued attempts to the leader. The running attempts continue. */
const returnQueued = (state: ExecutorState): Step => abandon(state, 'refuse', [...state.attempts.queued.values()]);

const prependEffects = (effects: readonly ExecutorEffect[], next: Step): Step => ({
  ...next,
  effects: [...effects, ...next.effects],
});

/** Frees the slot of an attempt. Ignores unknown attempts, because an event can arrive after its attempt was stopped. */
function finishRun(state: ExecutorState, key: AttemptKey): ExecutorState {
  const attempt = state.attempts.get(key);
  if (attempt === undefined) return state;
  state.attempts.set(move<AttemptState, AttemptEntry>(attemptTransitions, attempt, 'committing', 'executor'));
  return state;
}

function endAttempt(state: ExecutorState, key: AttemptKey, to: 'finished' | 'abandoned'): ExecutorState {
  const attempt = state.attempts.get(key);
  if (attempt === undefined) return state;
  move<AttemptState, AttemptEntry>(attemptTransitions, attempt, to, 'executor');
  state.attempts.delete(attempt);
  deleteOldest(state.ended.add(key), endedMax);
  return state;
}
