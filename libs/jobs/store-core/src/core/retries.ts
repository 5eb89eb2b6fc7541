import { Fault, type JobSpec, type ReplyOf, type findNewestRetry } from '@das/contracts';
import type { JobId } from '@das/kernel';

/** One of the jobs that share an input: the job that has stored it, or a retry. */
export interface Relative {
  readonly job: JobId;
  /** A later job has a higher number. */
  readonly no: number;
  readonly retry: Pick<NonNullable<JobSpec['retry']>, 'of' | 'items'> | undefined;
  /** The highest number among the deleted retries of this job. */
  readonly deletedRetry: number | undefined;
  /** The job has the idempotency key of the request. */
  readonly hasKey?: boolean;
}

/**
 * Returns the job that a retry of `job` must continue, so that it repeats no finished item. `relatives` are sorted by their numbers.
 * A retry of all items counts for the jobs from which it descends. But two of them do not count for each other, because they are separate
 * runs of one input, for example with different parameters.
 */
export function chooseNewestRetry(relatives: readonly Relative[], job: JobId): ReplyOf<typeof findNewestRetry> {
  const repeated = relatives.find(({ hasKey }) => hasKey === true)?.retry;
  if (repeated !== undefined) return { job: repeated.of, isOutdated: false };
  let first = job;
  for (const { job: id, retry } of relatives.toReversed())
    if (id === first && retry?.items === 'failed') first = retry.of;
  const line = new Map<JobId, Relative>();
  for (const relative of relatives)
    if (relative.job === first || (relative.retry && line.has(relative.retry.of))) line.set(relative.job, relative);
  const members = [...line.values()];
  const newest = members.at(-1);
  return { job: newest?.job ?? job, isOutdated: members.some(({ deletedRetry = 0 }) => deletedRetry > newest!.no) };
}

/** Lets only one of several concurrent retries run the items without a result. @throws Fault JOB_UNFINISHED if another one was first. */
export function checkOnlyRetry(relatives: readonly Relative[], of: JobId): void {
  const { job } = chooseNewestRetry(relatives, of);
  if (job !== of)
    throw new Fault('JOB_UNFINISHED', `job ${job} already continues job ${of}`, {
      hint: `wait for its end, or run das cancel ${job}`,
    });
}
