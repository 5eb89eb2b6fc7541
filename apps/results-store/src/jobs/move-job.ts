import { type Failure, type JobState, isJobEnded } from '@das/contracts';
import type { PartTally } from '@das/store-core';
import { endedJobsInsertSql } from '@das/store-core/database';
import { encodeEndedState, encodePartKind } from '../database/codes.js';
import type { Query, WriteAtCommit } from '../database/database.service.js';
import { type Sql, inline, nowMs, raw, sql, toTable } from '../database/sql.js';
import { createEventInsert } from '../events/event-rows.js';
import { countEndedJobs } from '../metrics/increment-rows.js';
import { type FactsRow, createStateEvent, failedItems } from './job-rows.js';

const mapCode = inline(encodePartKind('map'));
const failedCode = inline(encodeEndedState('failed'));
const cancelledCode = inline(encodeEndedState('cancelled'));

/**
 * Counts the parts that determine the next state of each job. Reads only the open parts and the failed ones. So
 * the cost does not grow with the size of a job.
 */
export function countPartsOfJobs(query: Query, jobs: readonly FactsRow[]): Promise<PartTally[]> {
  const keys = jobs.map(({ no, generation }, at) => ({ no, generation, at }));
  const ofJob = sql`job_no = x.no and generation = x.generation`;
  return query<PartTally>(
    sql`select exists (select from open_parts where ${ofJob})::int as open,
       exists (select from parts where ${ofJob} and fatal) as fatal,
       (select ${failedItems} from parts where ${ofJob} and state = ${failedCode}) as failed
     from ${toTable(keys, 'no int, generation smallint, at int')} order by at`,
  );
}

export const countParts = async (query: Query, job: FactsRow): Promise<PartTally> =>
  (await countPartsOfJobs(query, [job]))[0]!;

/** Returns whether an item of the job has succeeded. */
export async function hasDoneItem(query: Query, { no, generation }: FactsRow): Promise<boolean> {
  const rows = await query(
    sql`select from parts where job_no = ${no} and generation = ${generation} and kind = ${mapCode} and state = 0 limit 1`,
  );
  return rows.length > 0;
}

/**
 * Changes the state of jobs. The caller must have locked their rows. If the jobs end, their open parts are cancelled, and they are added to
 * their owners' streams of ended jobs and to the metrics.
 */
export function moveJobs(
  writeAtCommit: WriteAtCommit,
  jobs: readonly FactsRow[],
  to: JobState,
  failure?: Failure,
): void {
  const nos = jobs.map(({ no }) => no);
  if (isJobEnded(to)) writeAtCommit(createPartsCancellation(nos));
  writeAtCommit(
    sql`with ended as (update jobs set state = ${to}, failure = ${failure ? JSON.stringify(failure) : null},
       finished_at = ${isJobEnded(to) ? nowMs : null} where no = any(${nos})
       returning no, id, name, owner, state, generation, items, cut, created_at, finished_at, is_kept, is_sample, open_input),
     counted as (${countEndedJobs({ isOpen: jobs.some(({ openInput }) => openInput) })})
     ${raw(endedJobsInsertSql)}`,
  );
  writeAtCommit(
    createEventInsert(jobs.map(({ id, now, generation }) => createStateEvent(id, now, to, generation, failure))),
  );
}

const createPartsCancellation = (nos: readonly number[]): Sql =>
  sql`with gone as (delete from open_parts where job_no = any(${nos})
     returning job_no, generation, kind, from_item, to_item, tries, attempts),
   dropped as (delete from staged_outputs where job_no = any(${nos}))
   insert into parts (job_no, generation, kind, from_item, to_item, tries, attempts, state, busy_ms, fatal, failure)
   select job_no, generation, kind, from_item, to_item, tries, attempts, ${cancelledCode}, 0, false, '' from gone`;

/** Makes the items final and starts the job. The caller must hold the lock on the job's row. */
export async function seal(query: Query, job: FactsRow): Promise<void> {
  await query(sql`update jobs set sealed = true, state = 'running' where no = ${job.no}`);
  await query(createEventInsert([createStateEvent(job.id, job.now, 'running', job.generation)]));
}
