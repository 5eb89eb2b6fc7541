import type { Failure, JobState, ReplyOf, RequestOf, advanceJob } from '@das/contracts';
import type { StoredPart } from './parts.js';

export type AdvanceRequest = RequestOf<typeof advanceJob>;
export type AdvanceOutcome = ReplyOf<typeof advanceJob>['outcome'];

export interface AdvanceDecision {
  readonly outcome: AdvanceOutcome;
  /** The new state of the job. Omitted if the state does not change, because the request was rejected or repeated. */
  readonly to?: JobState;
  readonly parts: readonly StoredPart[];
  /** Reason of the failure, if the job fails. */
  readonly failure?: Failure | undefined;
}

/** State of a job's parts in its current generation. */
export interface PartTally {
  /** Greater than 0 if a part is open. It can be lower than the number of open parts, because Postgres only checks whether one exists. */
  readonly open: number;
  /** Number of items that failed permanently. */
  readonly failed: number;
  /** True if a step failed, or if a `map` part failed as a whole. In this case, the job cannot succeed. */
  readonly fatal: boolean;
  /** True if an item has succeeded. Only set if the request has `unlessDone`. */
  readonly done?: boolean;
}
