import { type JobState, isJobEnded, jobStateSchema } from '@das/contracts';
import type { ObjectLiteral, OrderByCondition, SelectQueryBuilder } from 'typeorm';

/*
 * Postgres plans a statement once, without the values of its parameters. If one application has submitted nearly all jobs, and nearly all
 * have succeeded, it therefore expects every job to match, and reads all of them in order to find a rare one. These functions write the
 * conditions so that an index finds the jobs directly.
 */

type Builder = SelectQueryBuilder<ObjectLiteral>;

/** A place in the list of jobs. */
export interface Position {
  readonly createdAt: number;
  readonly job: string;
}
export const newestPosition: Position = { createdAt: Number.MAX_SAFE_INTEGER, job: '' };

/** Returns the order of {@link whereOlder}. */
export function getNewestFirst(owner: string | undefined): OrderByCondition {
  const order = { created_at: 'DESC', id: 'DESC' } as const;
  return owner === undefined ? order : { owner: 'DESC', ...order };
}

/** Selects the jobs after `position`, newest first. The owner is a range instead of one value, so only `jobs_owner` has this order. */
export function whereOlder(jobs: Builder, position: Position, owner: string | undefined): Builder {
  const condition =
    owner === undefined
      ? '(created_at, id) < (:createdAt, :job)'
      : 'owner >= :owner and (owner, created_at, id) < (:owner, :createdAt, :job)';
  return jobs.andWhere(condition, { ...position, owner }).orderBy(getNewestFirst(owner));
}

/** Selects the jobs in a state. A partial index needs the state in the text of the statement, which is safe for these few known words. */
export function whereState(jobs: Builder, state: JobState): Builder {
  jobs.andWhere(`state = '${jobStateSchema.parse(state)}'`);
  return isJobEnded(state) ? jobs : jobs.andWhere('finished_at is null');
}
