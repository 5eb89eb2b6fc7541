import type { Assignment, AttemptRef } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { AttemptTable } from './attempt-table.js';
import type { AttemptEntry, AttemptKey } from './attempt.js';

/** The state of an executor. `step` changes it in place, because a copy for each event would be slow with many attempts. */
export interface ExecutorState {
  readonly slots: number;
  readonly gpus: number;
  /** The highest known term. Requests with lower terms are rejected. */
  highestTerm: number;
  draining: boolean;
  /** The node drains, but still starts the nested jobs that its running items wait for. */
  lends: boolean;
  /** If true, the output buffer is full and no attempt starts. */
  holdFull: boolean;
  readonly attempts: AttemptTable;
  /** The keys of recently ended attempts, oldest first. An attempt with one of these keys does not run again. */
  readonly ended: Set<AttemptKey>;
}

/** With `graceMs`, the attempts commit their finished items. Otherwise their output is discarded. An attempt can decline a take-back. */
export interface StopRequested {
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
  /** The node stops and accepts no more attempts. With `lends`, it still accepts those in lent slots. */
  | { readonly kind: 'draining'; readonly lends?: boolean }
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
  | { readonly kind: 'prepare'; readonly attempt: AttemptEntry }
  | { readonly kind: 'start'; readonly attempt: AttemptEntry }
  /** The worker of the attempt `divided` now belongs to `attempt`. */
  | { readonly kind: 'continue'; readonly divided: AttemptKey; readonly attempt: AttemptEntry }
  /** Stop the worker and discard the output, without a report to the leader. */
  | { readonly kind: 'stop'; readonly attempt: AttemptEntry }
  /** Start no further item, interrupt the running ones after `graceMs`, and commit the finished ones. */
  | { readonly kind: 'finishEarly'; readonly attempt: AttemptEntry; readonly graceMs: number }
  /** The end of the job waits for the attempt, so the attempt must not wait long for a submitter that has exited. */
  | { readonly kind: 'limitWait'; readonly attempt: AttemptEntry }
  /** If the attempt has had no effect, stop its worker, and then return it to the leader. */
  | { readonly kind: 'takeBack'; readonly attempt: AttemptEntry }
  /** Report to the leader that the attempt will not start, because the node stops or was drained. */
  | { readonly kind: 'refuse'; readonly attempt: AttemptEntry }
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

export const createExecutor = (slots: number, highestTerm: number, gpus = 0): ExecutorState => ({
  slots,
  gpus,
  highestTerm,
  draining: false,
  lends: false,
  holdFull: false,
  attempts: new AttemptTable(slots),
  ended: new Set(),
});

export const toStep = (state: ExecutorState): Step => ({ state, effects: [], verdict: 'accepted' });

export function countInState({ attempts }: ExecutorState, wanted: 'queued' | 'running' | 'committing'): number {
  const queued = attempts.queued.size;
  const running = attempts.unshared.size + attempts.places.count;
  return { queued, running, committing: attempts.size - queued - running }[wanted];
}
