import { Fault, type JobSpec } from '@das/contracts';
import type { Query } from '../database/database.service.js';
import { raw, sql } from '../database/sql.js';
import { encodeEndedState, encodePartKind } from '../database/codes.js';
import { type FactsRow, requireData } from './job-rows.js';

/**
 * Advisory lock that protects the references from resubmissions to the jobs that they continue. The transaction that creates a resubmission takes the
 * lock in shared mode, and the deletion of old jobs in exclusive mode. So no job is deleted while a transaction creates a reference to it.
 */
const referencesLock = 0x726566;
const shareReferences = (query: Query): Promise<unknown> =>
  query(sql`select pg_advisory_xact_lock_shared(${referencesLock})`);
export const lockReferences = (query: Query): Promise<unknown> =>
  query(sql`select pg_advisory_xact_lock(${referencesLock})`);

const isGap = raw(
  `p.kind = ${encodePartKind('map')} and p.state in (${encodeEndedState('failed')}, ${encodeEndedState('cancelled')})`,
);

/** An item that a remote node could not run stays local. Quotes within the texts of a failure are escaped, so only its code can match. */
const gapPin = raw(`case when position('"code":"REMOTE_REFUSED"' in p.failure) > 0 then '{}' else '' end`);

/**
 * Connects a new job with the ended job that it continues.
 * If `items` is `all`, the new job uses the same input and runs all items again. Otherwise, it keeps the existing results, and each range
 * without a result becomes an open part. The items after the last part are divided into parts later, as in a new job.
 * @throws Fault JOB_NOT_FOUND if the ended job was deleted; RESULTS_DELETED.
 */
async function continueJob(query: Query, no: number, { of, items }: NonNullable<JobSpec['retry']>): Promise<void> {
  const [before] = await query<Pick<FactsRow, 'no' | 'has_only_log'>>(
    sql`select no, has_only_log from jobs where id = ${of} and finished_at is not null`,
  );
  if (before === undefined) throw new Fault('JOB_NOT_FOUND', `job ${of} does not exist`);
  requireData(of, before);
  if (items === 'all') {
    await query(
      sql`update jobs n set input_of = coalesce(b.input_of, b.no) from jobs b where n.no = ${no} and b.no = ${before.no}`,
    );
    return;
  }
  await query(
    sql`with gaps as (
       insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, avoid, pin)
       select ${no}, 1, p.kind, from_item, to_item, 0, '[]', '', ${gapPin}
       from parts p join jobs b on b.no = p.job_no and b.generation = p.generation
       where p.job_no = ${before.no} and ${isGap} returning to_item - from_item as items)
     update jobs n set cut = b.cut, kept = b.cut - (select coalesce(sum(items), 0) from gaps)::bigint,
       input_of = coalesce(b.input_of, b.no), results_of = array[b.no] || coalesce(b.results_of, '{}')
     from jobs b where n.no = ${no} and b.no = ${before.no}`,
  );
}

/** Returns the number and generation of the job that stores the items: this job, or the job in `input_of`. */
export async function findInput(
  query: Query,
  { no, generation, input_of: source }: FactsRow,
): Promise<{ readonly no: number; readonly generation: number }> {
  if (source === null) return { no, generation };
  const [row] = await query<{ no: number; generation: number }>(
    sql`select no, generation from jobs where no = ${source}`,
  );
  return row ?? { no, generation };
}

/** Creates the job and its references in one transaction. */
export async function insertResubmission<T extends { readonly no: number }>(
  query: Query,
  retry: NonNullable<JobSpec['retry']>,
  insert: (query: Query) => Promise<T | undefined>,
): Promise<T | undefined> {
  await shareReferences(query);
  const made = await insert(query);
  if (made !== undefined) await continueJob(query, made.no, retry);
  return made;
}
