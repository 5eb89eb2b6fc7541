import type { Assignment } from '@das/contracts';
import type { TransitionTable } from '@das/kernel';

/**
 * The states of an attempt on its node. The executor forgets an ended attempt, but keeps its key for some time, so that the attempt cannot
 * run again.
 */
export const attemptTransitions = {
  queued: ['running', 'abandoned'],
  running: ['committing', 'abandoned'],
  /** The worker has finished and its slot is free. The store has not replied to the commit yet. */
  committing: ['finished', 'abandoned'],
  /** The store has replied to the commit. */
  finished: [],
  /** The attempt ended without a commit: it was stopped, its job ended, or it was returned to the leader. */
  abandoned: [],
} as const satisfies TransitionTable<'queued' | 'running' | 'committing' | 'finished' | 'abandoned'>;
export type AttemptState = keyof typeof attemptTransitions;

/** Identifies one attempt on this node. */
export type AttemptKey = string;

export interface AttemptEntry {
  readonly key: AttemptKey;
  readonly state: AttemptState;
  readonly assignment: Assignment;
  /** Number of the slot that runs the attempt, or ran it. An attempt with several slots has one number. Undefined for a queued attempt. */
  readonly slot?: number;
}

export { toAttemptKey } from '@das/contracts';
