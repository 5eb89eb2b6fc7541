import { limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { pages } from '@das/store';
import { type EntityManager, type EntityTarget, IsNull, type ObjectLiteral, Raw } from 'typeorm';
import type { Database, Query } from '../database/database.js';
import { DeletedJobEntity, JobEntity, SubmissionKeyEntity, jobTables } from '../database/entities.js';
import { dropUpload } from './input.js';
import { expireObjects } from './objects/objects.js';
import type { StoreOperation } from './operation.js';
import { lockReferences, selectRetries } from './retries.js';
import { nowMs } from '../tables/job-rows.js';

/** Time in milliseconds for which an ended trial is kept. */
const sampleKeptMs = 3_600_000;
/** Maximum number of jobs, uploads or code digests per statement. */
const batchMax = 20;
/** Maximum number of rows that one statement deletes. A small number keeps the locks short. */
const rowsPerStatementMax = 5_000;
/**
 * Time in milliseconds for which code is kept after its last use. Otherwise a new submission of the same script could find code that is
 * partly deleted.
 */
const blobGraceMs = 3_600_000;
/**
 * Time in milliseconds after which an upload counts as abandoned. The API reports an active upload to the store only every `uploadTouchMs`,
 * so this interval is added to the allowed pause.
 */
const uploadDropMs = limits.uploadIdleMs + limits.uploadTouchMs;

/** Matches times (ms) that are more than `ms` ago. Postgres can use an index, because the subquery reads the clock only once. */
const isOlderThan = (ms: number) => Raw((column) => `${column} < (select ${nowMs} - ${ms})`);

/**
 * Deletes ended jobs older than `keptMs`, abandoned uploads, scripts that no job refers to, and expired submission keys. Returns the IDs of
 * the deleted jobs.
 * Each transaction deletes a limited number of rows. If `stop` is aborted, the function returns after the current transaction. The next
 * call continues.
 */
export async function deleteExpired(db: Database, keptMs: number, stop?: AbortSignal): Promise<JobId[]> {
  const deleted: JobId[] = [];
  const repeat = async (max: number, deleteBatch: () => Promise<number>): Promise<void> => {
    while (stop?.aborted !== true && (await deleteBatch()) >= max);
  };
  await repeat(batchMax, async () => {
    const old = await hideOld(db, keptMs);
    deleted.push(...old.map(({ id }) => id));
    return old.length;
  });
  for (const { no } of await db.useEntities((entities) => entities.find(DeletedJobEntity))) {
    if (stop?.aborted === true) break;
    await repeat(1, async () => Number(await clearSome(db, no)));
  }
  for (const { no, id } of await findIdle(db)) {
    if (stop?.aborted === true) break;
    if (await dropIdle(db, no)) deleted.push(id);
  }
  await repeat(batchMax, () => deleteScripts(db));
  const old = { created_at: isOlderThan(limits.keyKeptMs) };
  await repeat(rowsPerStatementMax, () => db.useEntities((all) => deleteSome(all, SubmissionKeyEntity, old)));
  return deleted;
}

/** Finds abandoned uploads. */
function findIdle(db: Database): Promise<JobEntity[]> {
  const where = { finished_at: IsNull(), state: 'submitted', touched_at: isOlderThan(uploadDropMs) };
  return db.useEntities((entities) => entities.find(JobEntity, { select: { no: true, id: true }, where }));
}

/**
 * Deletes scripts that no job refers to. The statement checks the age when it finds the rows, and again when it has locked them, because a
 * new submission may have used the script between the two checks. Pages of objects are in the same table, and have their own retention.
 */
async function deleteScripts(db: Database): Promise<number> {
  const due = `touched_at < ${nowMs} - ${blobGraceMs}`;
  const rows = await db.query(
    `delete from blobs where ${due} and digest in (
       select digest from blobs b where ${due} and not exists (select from jobs where code = b.digest)
         and not exists (select from objects where key = b.digest) and not exists (select from gone_objects where key = b.digest)
       limit ${batchMax}) returning 1`,
  );
  return rows.length;
}

/** Deletes a job on request. {@link deleteExpired} later deletes its remaining rows. */
export const deleteJob: StoreOperation<'deleteJob'> = (db, { job: id }) =>
  db.runTransaction(async (query) => {
    await lockReferences(query);
    const [job] = await query<{ no: number; ended: boolean; retries: JobId[] }>(
      `select no, finished_at is not null as ended, array(${selectRetries} order by r.no desc limit ${pages.retriesMax}) as retries
       from jobs j where id = $1 for update`,
      [id],
    );
    if (job?.ended !== true) return { outcome: job === undefined ? 'unknown' : 'unfinished' };
    if (job.retries.length > 0) return { outcome: 'referenced', retries: job.retries };
    await expireObjects(query, job.no);
    await hideJobs(query, 'array[$1::bigint]', job.no);
    return { outcome: 'deleted' };
  });

/**
 * Deletes jobs from `jobs`, before their rows in other tables. So no client can read an incomplete result while the other rows are being
 * deleted. `numbers` is an SQL array with the numbers of the jobs, in which `$1` stands for `value`.
 */
function hideJobs(query: Query, numbers: string, value: number): Promise<{ id: JobId }[]> {
  return query<{ id: JobId }>(
    `with gone as (delete from jobs where no = any(${numbers}) returning no, id),
     kept as (insert into deleted_jobs select no from gone),
     freed as (delete from submission_keys where job in (select id from gone))
     select id from gone`,
    [value],
  );
}

/** Hides old jobs that no other job refers to. There is one search for old jobs and one for trials, so that each can use an index. */
function hideOld(db: Database, keptMs: number): Promise<{ id: JobId }[]> {
  const findOlder = (ms: string, condition: string): string => `array(
    select no from jobs j where finished_at < (select ${nowMs} - ${ms}) and ${condition} and not exists (${selectRetries})
    order by finished_at limit ${batchMax})`;
  return db.runTransaction(async (query) => {
    await lockReferences(query);
    const numbers = `${findOlder('$1::bigint', 'true')} || ${findOlder(String(sampleKeptMs), 'is_sample')}`;
    return hideJobs(query, numbers, Math.round(keptMs));
  });
}

/**
 * Deletes some of the remaining rows of a deleted job. Returns true if rows may be left. The caller must then call this function again.
 * Only one instance at a time deletes the rows of a job.
 */
function clearSome(db: Database, no: number): Promise<boolean> {
  const clear = async (entities: EntityManager): Promise<boolean> => {
    const lock = { mode: 'pessimistic_write', onLocked: 'skip_locked' } as const;
    if (!(await entities.findOne(DeletedJobEntity, { where: { no }, lock }))) return false;
    for (const table of jobTables)
      if ((await deleteSome(entities, table, { job_no: no })) === rowsPerStatementMax) return true;
    await entities.delete(DeletedJobEntity, { no });
    return false;
  };
  return db.useEntities((entities) => entities.transaction(clear));
}

/** Deletes at most `rowsPerStatementMax` rows. Returns their number. */
async function deleteSome(entities: EntityManager, table: EntityTarget<ObjectLiteral>, where: object): Promise<number> {
  // `delete` has no limit in Postgres, so a subquery selects the rows.
  const rows = entities.createQueryBuilder(table, 'old').select('ctid').where(where).limit(rowsPerStatementMax);
  const deletion = entities.createQueryBuilder().delete().from(table);
  const done = await deletion.where(`ctid = any(array(${rows.getQuery()}))`, rows.getParameters()).execute();
  return done.affected ?? 0;
}

/**
 * Deletes an upload if it is idle. Checks this again with a lock on the job, because a block may have arrived since the upload was found.
 * Returns whether the upload was deleted.
 */
function dropIdle(db: Database, no: number): Promise<boolean> {
  return db.runTransaction(async (query) => {
    const idle = await query(
      `select no from jobs where no = $1 and state = 'submitted' and touched_at < ${nowMs} - ${uploadDropMs} for update`,
      [no],
    );
    if (idle.length > 0) await dropUpload(query, no);
    return idle.length > 0;
  });
}
