import { type Failure, type JobState, isJobEnded } from '@das/contracts';
import type { PartTally } from '@das/store-core';
import { endedJobsInsertSql } from '@das/store-core/database';
import { encodeEndedState, encodePartKind } from '../database/codes.js';
import type { Query, WriteAtCommit } from '../database/database.service.js';
import { inline, nowMs, raw, sql } from '../database/sql.js';
import { createEventInsert } from '../events/event-rows.js';
import { countEndedJobs } from '../metrics/increment-rows.js';
import { type FactsRow, createStateEvent, failedItems } from './job-rows.js';

const mapCode = inline(encodePartKind('map'));
const failedCode = inline(encodeEndedState('failed'));
const cancelledCode = inline(encodeEndedState('cancelled'));

/**
 * Counts the parts that determine the next state of the job. Reads only the open parts and the failed ones. So
 * the cost does not grow with the size of the job.
 */
export async function countParts(query: Query, { no, generation }: FactsRow): Promise<PartTally> {
  const ofJob = sql`job_no = ${no} and generation = ${generation}`;
  const [tally] = await query<PartTally>(
    sql`select exists (select from open_parts where ${ofJob})::int as open,
       exists (select from parts where ${ofJob} and fatal) as fatal,
       (select ${failedItems} from parts where ${ofJob} and state = ${failedCode}) as failed`,
  );
  return tally ?? { open: 0, failed: 0, fatal: false };
}

/** Returns whether an item of the job has succeeded. */
export async function hasDoneItem(query: Query, { no, generation }: FactsRow): Promise<boolean> {
  const rows = await query(
    sql`select from parts where job_no = ${no} and generation = ${generation} and kind = ${mapCode} and state = 0 limit 1`,
  );
  return rows.length > 0;
}

/**
 * Changes the state of a job. The caller must have locked the job's row. If the job ends, its open parts are cancelled, and it is added to
 * its owner's stream of ended jobs and to the metrics.
 */
export function moveJob(writeAtCommit: WriteAtCommit, job: FactsRow, to: JobState, failure?: Failure): void {
  if (isJobEnded(to)) endOpenParts(writeAtCommit, job);
  writeAtCommit(
    sql`with ended as (update jobs set state = ${to}, failure = ${failure ? JSON.stringify(failure) : null},
       finished_at = ${isJobEnded(to) ? nowMs : null} where no = ${job.no}
       returning no, id, name, owner, state, generation, items, cut, created_at, finished_at, is_kept, is_sample, open_input),
     counted as (${countEndedJobs({ isOpen: Boolean(job.openInput) })})
     ${raw(endedJobsInsertSql)}`,
  );
  writeAtCommit(createEventInsert(job.id, [createStateEvent(job.id, job.now, to, job.generation, failure)]));
}

function endOpenParts(writeAtCommit: WriteAtCommit, job: FactsRow): void {
  writeAtCommit(
    sql`with gone as (delete from open_parts where job_no = ${job.no}
       returning job_no, generation, kind, from_item, to_item, tries, attempts),
     dropped as (delete from staged_outputs where job_no = ${job.no})
     insert into parts (job_no, generation, kind, from_item, to_item, tries, attempts, state, busy_ms, fatal, failure)
     select job_no, generation, kind, from_item, to_item, tries, attempts, ${cancelledCode}, 0, false, '' from gone`,
  );
}

/** Makes the items final and starts the job. The caller must hold the lock on the job's row. */
export async function seal(query: Query, job: FactsRow): Promise<void> {
  await query(sql`update jobs set sealed = true, state = 'running' where no = ${job.no}`);
  await query(createEventInsert(job.id, [createStateEvent(job.id, job.now, 'running', job.generation)]));
}
