import { type Assignment, type ItemFailure, type Range, formatPartId } from '@das/contracts';
import type { CommitResult } from './commit.js';
import { type PartOutcome, toPartOutcome } from './outcome.js';

/*
 * Recall divides a running part that an item blocks after its time slice. The worker starts no item after the slice. So the executor can
 * commit the finished items and return the others, while the worker continues the items that it has begun.
 */

/** Time for which an item must have blocked its part before the part is divided (ms). A shorter wait is not worth another commit. */
export const blockedMs = 400;

/**
 * Returns the outcome of a part whose worker continues the items of `kept`. Each earlier item has a result, unless it is in `failures`.
 * Returns undefined if the part cannot be divided: `kept` is empty, is not inside the part, or is the whole part.
 */
export function toRecallOutcome(range: Range, kept: Range, failures: readonly ItemFailure[]): PartOutcome | undefined {
  if (kept.from >= kept.to || kept.to > range.to || kept.to - kept.from === range.to - range.from) return undefined;
  return { ...toPartOutcome(range, kept.from, failures), unfinished: toPartOutcome(range, kept.to).unfinished, kept };
}

/**
 * Returns the attempt that continues the kept items of a commit. Returns undefined if the store has no such live attempt, for example
 * because another attempt has committed first. The worker must then stop.
 */
export function findKeptAttempt(divided: Assignment, { commit, reply }: CommitResult): Assignment | undefined {
  const { kept, node } = commit.request;
  if (kept === undefined) return undefined;
  const { job, generation, kind, tries, items, slots, gpus, jobSlot, mayEndJob, timeSlice } = divided;
  const part = formatPartId(kind, kept.from, kept.to, tries);
  const live = reply.children.find((child) => child.part === part)?.live ?? [];
  if (!live.some((one) => one.attempt === 1 && one.node === node)) return undefined;
  return { job, generation, part, attempt: 1, kind, ...kept, tries, items, slots, gpus, jobSlot, mayEndJob, timeSlice };
}
