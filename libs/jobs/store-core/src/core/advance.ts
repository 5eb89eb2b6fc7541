import {
  isFinalStep,
  isJobEnded,
  type Failure,
  type JobState,
  type OutputRow,
  type PartKind,
  type ReplyOf,
  type RequestOf,
  type advanceJob,
  type commitPart,
} from '@das/contracts';
import { createRequestFault } from './invalid-request.js';
import { toStoredPart, type JobFacts, type StoredPart } from './parts.js';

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

/** States that a leader can request. All other states are set when a job is submitted, or by the store itself. */
const targets: readonly JobState[] = ['gathering', 'succeeded', 'failed', 'cancelled'];
const stepKinds: readonly PartKind[] = ['reduce', 'gather', 'main'];

/**
 * Decides on a leader's request to change the state of a job. The caller has locked the job, so no commit can happen between this decision
 * and the change of the state.
 * A job can always change to `failed`, unless the leader has counted too many failed items, or sets `unlessDone` and an item has succeeded.
 * It can always change to `cancelled`. For every other change, all items must have a result, and the leader must know the same number of failed items as the store.
 * If a change is not possible, the outcome is `partsOpen`, and the leader reads the job again.
 * @throws Fault REQUEST_INVALID if the state cannot be requested. Nothing has changed.
 */
export function decideAdvance(job: JobFacts, tally: PartTally, request: AdvanceRequest): AdvanceDecision {
  const { to } = request;
  const stay = (outcome: AdvanceOutcome): AdvanceDecision => ({ outcome, parts: [] });
  if (!targets.includes(to)) throw createRequestFault('to', `one of ${targets.join(', ')}`);
  if (request.generation !== job.generation) return stay(isJobEnded(job.state) ? 'jobEnded' : 'partsOpen');
  if (job.state === to) return stay('advanced');
  if (isJobEnded(job.state)) return stay('jobEnded');
  if (request.unlessDone === true && tally.done === true) return stay('partsOpen');
  // After lost messages, a leader can count a failure twice. The job must not fail because of that.
  if ((request.failed ?? 0) > tally.failed) return stay('partsOpen');
  if (to !== 'failed' && to !== 'cancelled' && !mayMoveOn(job, tally, request.failed)) return stay('partsOpen');
  const steps = request.parts.map(toStoredPart);
  if (steps.some((step, i) => step.part !== request.parts[i]?.part || !stepKinds.includes(step.kind)))
    throw createRequestFault('parts', 'reduce, gather or main parts whose IDs match their ranges');
  if (steps.length > 0 && to !== 'gathering') throw createRequestFault('parts', 'no parts, because the job ends');
  return { outcome: 'advanced', to, parts: steps, failure: request.failure };
}

function mayMoveOn(job: JobFacts, { open, failed, fatal }: PartTally, known: number | undefined): boolean {
  return open === 0 && job.sealed && job.cut >= job.items && !fatal && (known ?? failed) === failed;
}

/**
 * Returns whether the commit of a part completes its job, without a further request of the leader. This requires that no part is open, that
 * nothing has failed, and that no step follows. The caller has locked the job for update and has written the commit in the same
 * transaction.
 */
export function completesJob(kind: PartKind, job: JobFacts & { readonly gathers: boolean }, tally: PartTally): boolean {
  if (!mayMoveOn(job, tally, 0)) return false;
  return isFinalStep(kind, job.state, job);
}

/**
 * Returns whether the job has ended, for the reply to a repeated commit. If the first reply was lost, the executor does not know this yet.
 */
export const hasEndedJob = ({ mayEndJob }: Pick<RequestOf<typeof commitPart>, 'mayEndJob'>, job: JobFacts): boolean =>
  mayEndJob === true && job.state === 'succeeded';

/** Returns whether the rows of this commit are the complete result of the job, in the order in which clients read it. */
export function isWholeResult(part: StoredPart, { items }: JobFacts, rows: readonly OutputRow[]): boolean {
  if (part.kind === 'map' && (part.from > 0 || part.to < items)) return false;
  const fits = rows.every(({ kind, bucket }) => kind === part.kind && bucket === 0);
  const follows = (row: OutputRow, before: OutputRow | undefined): boolean =>
    before === undefined || before.from < row.from || (before.from === row.from && before.seq < row.seq);
  return fits && rows.every((row, i) => follows(row, rows[i - 1]));
}
