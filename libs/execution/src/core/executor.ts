import type { Assignment, AttemptRef } from '@das/contracts';
import { type JobId, assertNever, move } from '@das/kernel';
import { type Attempt, type AttemptKey, type AttemptState, toAttemptKey, attemptTransitions } from './attempt.js';

/** The state of an executor. It is immutable. */
export interface ExecutorState {
  readonly slots: number;
  readonly gpus: number;
  /** The highest known term. Requests with lower terms are rejected. */
  readonly highestTerm: number;
  readonly draining: boolean;
  /** If true, the output buffer is full and no attempt starts. */
  readonly holdFull: boolean;
  /** The open attempts in the order of their arrival. */
  readonly attempts: ReadonlyMap<AttemptKey, Attempt>;
  /** The keys of recently ended attempts, oldest first. An attempt with one of these keys does not run again. */
  readonly ended: readonly AttemptKey[];
}

/** With `graceMs`, the attempts commit their finished items. Otherwise their output is discarded. An attempt can decline a take-back. */
interface StopRequested {
  readonly kind: 'stopRequested';
  readonly term: number;
  readonly attempts: readonly AttemptRef[];
  readonly graceMs?: number | undefined;
  readonly isTakeBack?: boolean | undefined;
}

export type ExecutorEvent =
  /** A previous run of this service finished these attempts, but the store has not confirmed their commits. The output is on disk. */
  | { readonly kind: 'restored'; readonly assignments: readonly Assignment[] }
  | { readonly kind: 'assigned'; readonly term: number; readonly assignments: readonly Assignment[] }
  | StopRequested
  /** The worker has finished, and its output is complete. */
  | { readonly kind: 'finished'; readonly key: AttemptKey }
  /** The store has replied to the commit of the attempt, or the attempt is no longer needed. */
  | { readonly kind: 'committed'; readonly key: AttemptKey }
  /** The store has replied to a commit that divides a running attempt. `kept` is the attempt that continues its worker, if one exists. */
  | { readonly kind: 'divided'; readonly key: AttemptKey; readonly kept: Assignment | undefined }
  /** This node cannot complete the attempt, and returns it to the leader. */
  | { readonly kind: 'returned'; readonly key: AttemptKey }
  /**
   * The job has ended.
   * If `belowGeneration` is set, only the generations of the job with lower numbers have ended, and the job continues.
   * If `succeeded` is set, attempts in the state `committing` continue. One of them may have completed the job, and still waits for the
   * reply to its commit.
   */
  | {
      readonly kind: 'jobEnded';
      readonly job: JobId;
      readonly belowGeneration?: number | undefined;
      readonly succeeded?: boolean;
    }
  | { readonly kind: 'bufferChanged'; readonly full: boolean }
  /** The node stops and accepts no more attempts. */
  | { readonly kind: 'draining' }
  /**
   * An operator has drained the node. Its queued attempts return to the leader, because only the leader knows which jobs may still run
   * here.
   */
  | { readonly kind: 'drained' }
  /**
   * The executor has read the current term of the store. `highestTerm` is the highest term that the executor knew when it sent the request
   * to the store. If the term of the store is lower, the database was replaced.
   */
  | { readonly kind: 'termRead'; readonly term: number; readonly highestTerm: number };

export type ExecutorEffect =
  /** Fetch the code and the items of the attempt before the attempt starts. */
  | { readonly kind: 'prepare'; readonly attempt: Attempt }
  | { readonly kind: 'start'; readonly attempt: Attempt }
  /** The worker of the attempt `divided` now belongs to `attempt`. */
  | { readonly kind: 'continue'; readonly divided: AttemptKey; readonly attempt: Attempt }
  /** Stop the worker and discard the output, without a report to the leader. */
  | { readonly kind: 'stop'; readonly attempt: Attempt }
  /** Start no further item, interrupt the running ones after `graceMs`, and commit the finished ones. */
  | { readonly kind: 'finishEarly'; readonly attempt: Attempt; readonly graceMs: number }
  /** If the attempt has had no effect, stop its worker, and then return it to the leader. */
  | { readonly kind: 'takeBack'; readonly attempt: Attempt }
  /** Report to the leader that the attempt will not start, because the node stops or was drained. */
  | { readonly kind: 'refuse'; readonly attempt: Attempt }
  /**
   * Send the report about the end of the attempt again. The leader has assigned the attempt a second time, so it did not receive the first
   * report.
   */
  | { readonly kind: 'repeatReport'; readonly key: AttemptKey }
  | { readonly kind: 'saveTerm'; readonly term: number };

export type Verdict = 'accepted' | 'staleTerm' | 'draining';
export interface Step {
  readonly state: ExecutorState;
  readonly effects: readonly ExecutorEffect[];
  /** The reply to the leader, if the event is a request of a leader. */
  readonly verdict: Verdict;
}

/** Maximum number of open attempts. A leader queues only a few per slot, so a higher number indicates an error of the sender. */
export const attemptsMax = 4_096;
/** Maximum number of ended attempts whose keys are kept. */
export const endedMax = 1_024;

export const createExecutor = (slots: number, highestTerm: number, gpus = 0): ExecutorState => ({
  slots,
  gpus,
  highestTerm,
  draining: false,
  holdFull: false,
  attempts: new Map(),
  ended: [],
});

/** Applies one event. Returns the new state, and the effects in the order in which they must be performed. */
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
      return startNext({ ...state, holdFull: event.full });
    case 'draining':
      return returnQueued({ ...state, draining: true });
    case 'drained':
      return returnQueued(state);
    case 'termRead':
      return onTermRead(state, event.term, event.highestTerm);
    default:
      return assertNever(event);
  }
}

const toStep = (state: ExecutorState): Step => ({ state, effects: [], verdict: 'accepted' });

/**
 * Adds the attempts that a previous run of this service finished. They need no slot. The first heartbeat lists them, so that the leader
 * does not assign their parts again.
 */
function restoreAttempts(state: ExecutorState, assignments: readonly Assignment[]): ExecutorState {
  const attempts = new Map(state.attempts);
  for (const assignment of assignments) {
    const key = toAttemptKey(assignment);
    attempts.set(key, { key, state: 'committing', assignment });
  }
  return { ...state, attempts };
}

function onAssigned(before: ExecutorState, term: number, assignments: readonly Assignment[]): Step {
  if (term < before.highestTerm) return { ...toStep(before), verdict: 'staleTerm' };
  const { state, effects } = raiseTerm(before, term);
  if (state.draining || state.attempts.size + assignments.length > attemptsMax)
    return { state, effects, verdict: 'draining' };
  const attempts = new Map(state.attempts);
  const added: ExecutorEffect[] = [];
  for (const assignment of assignments) added.push(...addAttempt(state, attempts, assignment));
  return prependEffects([...effects, ...added], startNext({ ...state, attempts }));
}

/** Adds an attempt. Does nothing if the attempt is already open. If the attempt has already ended, sends its report again. */
function addAttempt(
  state: ExecutorState,
  attempts: Map<AttemptKey, Attempt>,
  assignment: Assignment,
): ExecutorEffect[] {
  const key = toAttemptKey(assignment);
  if (attempts.has(key)) return [];
  if (state.ended.includes(key)) return [{ kind: 'repeatReport', key }];
  const attempt: Attempt = { key, state: 'queued', assignment };
  attempts.set(key, attempt);
  return [{ kind: 'prepare', attempt }];
}

function onStopRequested(before: ExecutorState, { term, attempts, graceMs, isTakeBack }: StopRequested): Step {
  if (term < before.highestTerm) return { ...toStep(before), verdict: 'staleTerm' };
  const { state, effects } = raiseTerm(before, term);
  const keys = new Set(attempts.map(toAttemptKey));
  const isNamed = ({ key }: Attempt): boolean => keys.has(key);
  if (isTakeBack === true) {
    const offers = [...state.attempts.values()]
      .filter(isNamed)
      .map((attempt) => ({ kind: 'takeBack' as const, attempt }));
    return prependEffects([...effects, ...offers], toStep(state));
  }
  if (graceMs === undefined) return prependEffects(effects, stopAll(state, isNamed));
  const running = [...state.attempts.values()].filter((attempt) => isNamed(attempt) && attempt.state === 'running');
  const finishing = running.map((attempt) => ({ kind: 'finishEarly' as const, attempt, graceMs }));
  return prependEffects([...effects, ...finishing], returnQueued(state, isNamed));
}

/** Accepts a higher term. The term is saved before the request is processed, so that it survives a restart. */
function raiseTerm(state: ExecutorState, term: number): Pick<Step, 'state' | 'effects'> {
  if (term === state.highestTerm) return { state, effects: [] };
  return { state: { ...state, highestTerm: term }, effects: [{ kind: 'saveTerm', term }] };
}

/**
 * Replaces the highest known term if the term of the store is lower. This happens only after the database was replaced. Ignores the reply
 * of the store if a higher term has arrived since the request for the term.
 */
function onTermRead(state: ExecutorState, term: number, highestTerm: number): Step {
  if (highestTerm !== state.highestTerm || term >= highestTerm) return toStep(state);
  return { ...toStep({ ...state, highestTerm: term }), effects: [{ kind: 'saveTerm', term }] };
}

function onJobEnded(state: ExecutorState, event: Extract<ExecutorEvent, { kind: 'jobEnded' }>): Step {
  const { job, belowGeneration = Number.POSITIVE_INFINITY, succeeded = false } = event;
  return stopAll(state, ({ assignment, state: phase }) => {
    if (succeeded && phase === 'committing') return false;
    return assignment.job === job && assignment.generation < belowGeneration;
  });
}

/**
 * Passes the slot of a divided attempt to the attempt of its kept items. If the reply of the store was late, the leader has possibly
 * assigned that attempt already. The worker then stops, so that the attempt does not run twice.
 */
function onDivided(state: ExecutorState, divided: AttemptKey, kept: Assignment | undefined): Step {
  const running = state.attempts.get(divided);
  const attempt = running && kept && { ...running, key: toAttemptKey(kept), assignment: kept };
  if (attempt === undefined || state.attempts.has(attempt.key) || state.ended.includes(attempt.key))
    return stopAll(state, ({ key }) => key === divided);
  const next = endAttempt(finishRun(state, divided), divided, 'finished');
  const attempts = new Map(next.attempts).set(attempt.key, attempt);
  return { ...toStep({ ...next, attempts }), effects: [{ kind: 'continue', divided, attempt }] };
}

function stopAll(state: ExecutorState, concerned: (attempt: Attempt) => boolean): Step {
  const effects: ExecutorEffect[] = [];
  let next = state;
  for (const attempt of state.attempts.values()) {
    if (!concerned(attempt)) continue;
    next = endAttempt(next, attempt.key, 'abandoned');
    effects.push({ kind: 'stop', attempt });
  }
  return prependEffects(effects, startNext(next));
}

/** Returns the queued attempts to the leader. The running attempts continue. */
function returnQueued(state: ExecutorState, isMeant = (_: Attempt) => true): Step {
  const effects: ExecutorEffect[] = [];
  let next = state;
  for (const attempt of state.attempts.values()) {
    if (attempt.state !== 'queued' || !isMeant(attempt)) continue;
    next = endAttempt(next, attempt.key, 'abandoned');
    effects.push({ kind: 'refuse', attempt });
  }
  return { state: next, effects, verdict: 'accepted' };
}

/**
 * Starts queued attempts in the free slots, in the order of their arrival. The leader has already chosen this order.
 * No attempt passes one that waits for more slots or GPUs. Otherwise, narrow attempts could delay a wide one forever.
 */
function startNext(state: ExecutorState): Step {
  if (state.holdFull || state.draining) return toStep(state);
  const running = [...state.attempts.values()].filter((attempt) => attempt.state === 'running');
  const effects: ExecutorEffect[] = [];
  const attempts = new Map(state.attempts);
  const busy = new Set(running.map(({ slot }) => slot));
  let free = subtract(state, running);
  for (const queued of state.attempts.values()) {
    if (queued.state !== 'queued') continue;
    free = subtract(state, [queued], free);
    // An attempt in a lent slot waits for nothing, because the attempts before it may wait for its job.
    if ((free.slots < 0 || free.gpus < 0) && queued.assignment.slots !== 0) continue;
    let slot = 0;
    while (busy.has(slot)) slot += 1;
    busy.add(slot);
    const attempt = { ...move<AttemptState, Attempt>(attemptTransitions, queued, 'running', 'executor'), slot };
    attempts.set(attempt.key, attempt);
    effects.push({ kind: 'start', attempt });
  }
  return effects.length === 0 ? toStep(state) : { state: { ...state, attempts }, effects, verdict: 'accepted' };
}

type Room = Pick<ExecutorState, 'slots' | 'gpus'>;

/**
 * Returns the room that is left next to the attempts. An attempt that exceeds the node, which can happen after a restart with other
 * settings, counts as the whole node. So it starts and is rejected, instead of blocking the queue.
 */
function subtract(node: Room, attempts: readonly Attempt[], { slots, gpus }: Room = node): Room {
  for (const { assignment } of attempts) {
    slots -= Math.min(assignment.slots ?? 1, node.slots);
    gpus -= Math.min(assignment.gpus ?? 0, node.gpus);
  }
  return { slots, gpus };
}

const prependEffects = (effects: readonly ExecutorEffect[], next: Step): Step => ({
  ...next,
  effects: [...effects, ...next.effects],
});

/** Returns how many further attempts with one slot would start immediately. */
export function countFreeSlots(state: ExecutorState): number {
  if (state.holdFull || state.draining || countInState(state, 'queued') > 0) return 0;
  const running = [...state.attempts.values()].filter((attempt) => attempt.state === 'running');
  return Math.floor(subtract(state, running).slots);
}

export function countInState(state: ExecutorState, wanted: Attempt['state']): number {
  let count = 0;
  for (const attempt of state.attempts.values()) if (attempt.state === wanted) count += 1;
  return count;
}

/** Frees the slot of an attempt. Ignores unknown attempts, because an event can arrive after its attempt was stopped. */
function finishRun(state: ExecutorState, key: AttemptKey): ExecutorState {
  const attempt = state.attempts.get(key);
  if (attempt === undefined) return state;
  const next = move<AttemptState, Attempt>(attemptTransitions, attempt, 'committing', 'executor');
  return { ...state, attempts: new Map(state.attempts).set(key, next) };
}

function endAttempt(state: ExecutorState, key: AttemptKey, to: 'finished' | 'abandoned'): ExecutorState {
  const attempt = state.attempts.get(key);
  if (attempt === undefined) return state;
  move<AttemptState, Attempt>(attemptTransitions, attempt, to, 'executor');
  const attempts = new Map(state.attempts);
  attempts.delete(key);
  return { ...state, attempts, ended: [...state.ended, key].slice(-endedMax) };
}
