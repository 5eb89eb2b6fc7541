import {
  type AttemptRef,
  type Checkpoint,
  type CommitRequest,
  type ReplyOf,
  type RequestOf,
  isJobEnded,
  type stageOutput,
  subtractRanges,
} from '@das/contracts';
import { checkRows } from './commit-check.js';
import { createRequestFault } from './invalid-request.js';
import { type JobFacts, type StoredPart, mayCommit } from './parts.js';

type StageRequest = RequestOf<typeof stageOutput>;

/** A checkpoint, with the run whose staged rows belong to it. */
export interface StoredCheckpoint extends Checkpoint {
  readonly attempt: number;
  readonly runId: string;
}

export interface StageDecision {
  /** The rows are stored only for the outcome `staged`. */
  readonly reply: Omit<ReplyOf<typeof stageOutput>, 'checkpoint'>;
  /** Replaces the checkpoint of the part. */
  readonly checkpoint?: StoredCheckpoint;
  /** The run gets the checkpoint of the part, and a copy of its rows. */
  readonly resumes?: boolean;
}

/** Decides what a request to stage output changes. @throws Fault REQUEST_INVALID if the output does not belong to the part. */
export function decideStaging(
  job: Pick<JobFacts, 'state' | 'generation'>,
  part: StoredPart | undefined,
  { attempt: { generation, attempt }, runId = '', rows, checkpoint, resumes }: StageRequest,
): StageDecision {
  if (isJobEnded(job.state)) return { reply: { outcome: 'jobEnded' } };
  if (generation !== job.generation || !part || !mayCommit(part, attempt))
    return { reply: { outcome: 'staleAttempt' } };
  checkRows(part, [part], rows);
  const live = part.attempts.filter(({ state }) => state === 'live');
  const isLive = live.some((one) => one.attempt === attempt);
  if (!isLive && live.length > 0) return { reply: { outcome: 'staged', isReplaced: true } };
  const reply = { outcome: 'staged' } as const;
  if (checkpoint === undefined) return { reply, resumes: resumes === true && part.checkpointEnd !== undefined };
  // The locks of an attempt end with it, so its items may have failed only for that reason.
  if (checkpoint.usesLocks === true && !isLive) return { reply: { outcome: 'staleAttempt' } };
  const { next, failures } = checkpoint;
  const isInOrder = failures.every(({ item }, at) => item > (failures[at - 1]?.item ?? part.from - 1) && item < next);
  const isInside = next >= part.from && next <= part.to && isInOrder;
  if (part.kind !== 'map' || !isInside) throw createRequestFault('checkpoint', `items of ${part.part}`);
  // A repeated request can arrive after a newer one.
  if (next < (part.checkpointEnd ?? 0)) return { reply };
  return { reply, checkpoint: { ...checkpoint, attempt, runId } };
}

export const toCheckpoint = ({ attempt: _, runId: __, ...checkpoint }: StoredCheckpoint): Checkpoint => checkpoint;

/** Returns the commit that the attempt of a checkpoint would have sent, had it stopped there. Undefined if no item has finished. */
export function toCheckpointCommit(
  job: Pick<AttemptRef, 'job' | 'generation'>,
  part: StoredPart,
  { attempt, runId, next, failures, busyMs }: StoredCheckpoint,
): CommitRequest | undefined {
  const node = part.attempts.find((one) => one.attempt === attempt)?.node;
  if (node === undefined || next === part.from) return undefined;
  const failed = failures.map(({ item }) => ({ from: item, to: item + 1 }));
  const done = subtractRanges({ from: part.from, to: next }, failed);
  const unfinished = next < part.to ? [{ from: next, to: part.to, begun: 'lost' as const }] : [];
  return { attempt: { ...job, part: part.part, attempt }, node, runId, rows: [], done, failures, unfinished, busyMs };
}
