import { Fault, type IdempotencyKey, type JobSpec } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type Relative, checkOnlyRetry } from '@das/store-core';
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

interface RelativeRow {
  readonly job: JobId;
  readonly no: number;
  readonly deleted_retry: number | null;
  readonly has_key: boolean;
  /** The job whose results a retry keeps. */
  readonly kept_of: JobId | null;
  /** Set for a retry of all items, because only its spec names the earlier job. */
  readonly spec: string | null;
}

/** Returns the jobs with the input of `job`. A retry that has ended during its submission has run nothing, and is omitted. */
export async function listRelatives(query: Query, job: JobId, key?: IdempotencyKey): Promise<Relative[]> {
  const first = sql`(select coalesce(input_of, no) from jobs where id = ${job})`;
  const rows = await query<RelativeRow>(
    sql`select id as job, no, deleted_retry, (select id from jobs where no = j.results_of[1]) as kept_of,
       case when input_of is not null and results_of is null then spec end as spec,
       exists (select from submission_keys k
         where k.job = j.id and k.key = ${key?.key ?? null} and j.owner = ${key?.owner ?? null}) as has_key
     from jobs j where no = ${first} or input_of = ${first} and (sealed or finished_at is null) order by no`,
  );
  return rows.map((row) => ({
    job: row.job,
    no: row.no,
    retry: toRetry(row),
    deletedRetry: row.deleted_retry ?? undefined,
    hasKey: row.has_key,
  }));
}

function toRetry({ kept_of: of, spec }: RelativeRow): Relative['retry'] {
  if (of !== null) return { of, items: 'failed' };
  return spec === null ? undefined : (JSON.parse(spec) as JobSpec).retry;
}

/** Notes on the earlier jobs that these jobs are about to be deleted. The caller must hold the lock on the references. */
export async function recordDeletedRetries(query: Query, numbers: readonly number[]): Promise<void> {
  await query(
    sql`update jobs set deleted_retry = greatest(deleted_retry, deleted.newest)
     from (select coalesce(results_of[1], input_of) as earlier, max(no) as newest
       from jobs where no = any(${numbers}::int[]) and input_of is not null and sealed group by 1) deleted
     where no = deleted.earlier`,
  );
}

const isGap = raw(
  `p.kind = ${encodePartKind('map')} and p.state in (${encodeEndedState('failed')}, ${encodeEndedState('cancelled')})`,
);

/** An item that a remote node could not run stays local. Quotes within the texts of a failure are escaped, so only its code can match. */
const gapPin = raw(`case when position('"code":"REMOTE_REFUSED"' in p.failure) > 0 then '{}' else '' end`);

/**
 * Connects a new job with the ended job that it continues.
 * If `items` is `all`, the new job uses the same input and runs all items again. Otherwise, it keeps the existing results, and each range
 * without a result becomes an open part. The items after the last part are divided into parts later, as in a new job.
 * @throws Fault JOB_NOT_FOUND if the ended job was deleted; RESULTS_DELETED; JOB_UNFINISHED if another retry was first.
 */
async function continueJob(query: Query, no: number, { of, items }: NonNullable<JobSpec['retry']>): Promise<void> {
  // The lock makes the retries of one input wait for each other.
  const [before] = await query<Pick<FactsRow, 'no' | 'has_only_log'>>(
    sql`select no, has_only_log, pg_advisory_xact_lock(${referencesLock}, coalesce(input_of, no))
     from jobs where id = ${of} and finished_at is not null`,
  );
  if (before === undefined) throw new Fault('JOB_NOT_FOUND', `job ${of} does not exist`);
  requireData(of, before);
  if (items === 'all') {
    await query(
      sql`update jobs n set input_of = coalesce(b.input_of, b.no) from jobs b where n.no = ${no} and b.no = ${before.no}`,
    );
    return;
  }
  checkOnlyRetry(await listRelatives(query, of), of);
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
