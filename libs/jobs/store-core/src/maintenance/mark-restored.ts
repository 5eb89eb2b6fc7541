/* A restored database lacks all that has happened after its backup. Each statement here must work on the tables of 0.3.0 and of all later releases (ADR 19). */
import { type JobSpec, createOutdatedFailure, isSandboxed } from '@das/contracts';
import { tryOr } from '@das/kernel';
import type pg from 'pg';
import { now } from '../database/current-time.js';
import { endedJobsInsertSql } from '../database/migrations/ended-jobs.js';

/** More than the number of fences that a cluster gives between two backups. */
const fenceStep = 1_000_000;
/** The stored code of a cancelled part. */
const cancelledPart = 2;

/** Counts the failure in the metrics. The tables of 0.3.0 have no place for that. */
const countedSql = `counted as (insert into metric_increments (owner, name, happened_at, counter, amount, duration_ms)
  select owner, name, finished_at, state, 1, greatest(finished_at - created_at, 0) from ended
  where not is_sample and (is_kept or open_input is null)),`;

/** Raises the fences, renews the identity, ends the open jobs outside a sandbox, and marks the other ones. Can be repeated. No node may use the database meanwhile. */
export async function markRestored(db: pg.Client): Promise<void> {
  await raiseFences(db);
  await db.query('delete from database_identity; insert into database_identity values (gen_random_uuid())');
  const { rows } = await db.query<{ id: string; spec: string }>('select id, spec from jobs where finished_at is null');
  for (const { id, spec: text } of rows) {
    // A damaged job cannot run anyway.
    const spec = tryOr(() => JSON.parse(text) as JobSpec | null, null);
    if (spec && !isSandboxed(spec)) await endOutdatedJob(db, id);
    else if (spec)
      await db.query('update jobs set spec = $2 where id = $1', [id, JSON.stringify({ ...spec, isRestored: true })]);
  }
}

/** Raises the fences of all locks above those that the cluster can have given after the backup. */
async function raiseFences(db: pg.Client): Promise<void> {
  await db.query(`with raised as (
      update fence_floor set fence = greatest(fence, (select max(fence) from user_locks)) + ${fenceStep} returning fence)
    update user_locks set fence = (select fence from raised)`);
}

/** A node deletes its journal after each commit. So nothing shows which items have changed their files after the backup. */
async function endOutdatedJob(db: pg.Client, job: string): Promise<void> {
  const { rowCount: hasMetrics } = await db.query("select where to_regclass('metric_increments') is not null");
  await db.query(
    `with ended as (update jobs set state = 'failed', failure = $2::text, finished_at = ${now} where id = $1 returning *),
       listed as (${endedJobsInsertSql}), ${hasMetrics ? countedSql : ''}
       gone as (delete from open_parts where job_no = (select no from ended) returning *),
       dropped as (delete from staged_outputs where job_no = (select no from ended)),
       cancelled as (
         insert into parts (job_no, generation, kind, from_item, to_item, tries, attempts, state, busy_ms, fatal, failure)
         select job_no, generation, kind, from_item, to_item, tries, attempts, ${cancelledPart}, 0, false, '' from gone)
     insert into events (job, kind, event)
     select id, 'state', json_build_object(
       'event', 'state', 'job', id, 'at', finished_at, 'state', state, 'generation', generation, 'failure', failure::json)
     from ended`,
    [job, JSON.stringify(createOutdatedFailure(job))],
  );
}
