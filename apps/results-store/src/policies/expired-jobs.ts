import { setAsideLimits } from '@das/contracts';
import type { Query } from '../database/database.service.js';
import { nowMs, raw, sql } from '../database/sql.js';

/** Matches the jobs `retry` that refer to the input or the results of the job with the number `no`, which is an SQL expression. */
export const refersTo = (no: string): string =>
  `retry.input_of is not null and (retry.input_of = ${no} or ${no} = any(retry.results_of))`;

/** Matches a `job` that stays beyond its retention, because a consumer group must still handle it. */
export const awaitsHandler = `(job.finished_at > (select ${nowMs.text} - ${setAsideLimits.keptMs})
  and exists (select from set_aside_jobs aside where aside.job = job.id))`;

/** Returns the number of jobs that the retention deletes because of `keptMs`. A retry that stays keeps its earlier jobs. */
export async function countExpiredJobs(query: Query, keptMs: number): Promise<number> {
  const limit = sql`(select ${nowMs} - ${keptMs})`;
  const [row] = await query<{ jobs: number }>(
    sql`select count(*) as jobs from jobs job where finished_at < ${limit} and not ${raw(awaitsHandler)} and not exists (
      select from jobs retry where ${raw(refersTo('job.no'))} and (retry.finished_at < ${limit}) is not true)`,
  );
  return row?.jobs ?? 0;
}
