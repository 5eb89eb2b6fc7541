import { type ReplyOf, type RequestOf, type abandonJob, type deleteJob, limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { ObjectStorage } from '@das/objects';
import { pages } from '@das/store-core';
import { Inject, Injectable } from '@nestjs/common';
import {
  Any,
  type EntityManager,
  type EntityTarget,
  type FindOptionsWhere,
  IsNull,
  Not,
  type ObjectLiteral,
} from 'typeorm';
import { encodeOutputKind } from '../database/codes.js';
import { Database, type Query } from '../database/database.service.js';
import { isOlderThan } from '../database/sql.js';
import { jobTables } from '../entities.js';
import { BlockEntity } from '../inputs/block.entity.js';
import { IdempotencyKeyEntity } from '../jobs/idempotency-key.entity.js';
import { JobEntity } from '../jobs/job.entity.js';
import { lockReferences, recordDeletedRetries } from '../jobs/resubmissions.js';
import { BlobEntity } from '../objects/blob.entity.js';
import { OBJECT_STORAGE } from '../objects/object-storage.module.js';
import { JobObjectEntity } from '../objects/object.entity.js';
import { OutputEntity } from '../outputs/output.entity.js';
import { awaitsHandler, refersTo } from '../policies/expired-jobs.js';
import { DeletedJobEntity } from './deleted-job.entity.js';
import { deleteObjects, expireObjects } from './unused-objects.js';

/** Time in milliseconds for which an ended sample is kept. */
const sampleKeptMs = 3_600_000;
/** Maximum number of code digests per statement. */
const scriptsMax = 20;
/** Maximum number of jobs per statement. Small jobs can arrive by the thousand each second, so they must share their statements. */
const batchMax = 500;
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

type JobKey = Pick<JobEntity, 'no' | 'id'>;

/** Deletes jobs with all their rows, and the data that is no longer needed. */
@Injectable()
export class RetentionRepository {
  constructor(
    private readonly db: Database,
    @Inject(OBJECT_STORAGE) private readonly storage: ObjectStorage | null,
  ) {}

  /** Deletes a job on request. {@link deleteExpired} later deletes its remaining rows. */
  deleteJob({ job: id }: RequestOf<typeof deleteJob>): Promise<ReplyOf<typeof deleteJob>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      await lockReferences(query);
      const job = await entities.findOne(JobEntity, { where: { id }, lock: { mode: 'pessimistic_write' } });
      if (job === null) return { outcome: 'unknown' };
      if (job.finished_at === null) return { outcome: 'unfinished' };
      const retries = await selectKeys(entities, 'retry')
        .where(refersTo(':no'), { no: job.no })
        .orderBy('retry.no', 'DESC')
        .limit(pages.retriesMax)
        .getMany();
      if (retries.length > 0) return { outcome: 'referenced', retries: retries.map(({ id }) => id) };
      await expireObjects(entities, [job], { keepsLayer: false });
      await hideJobs(entities, query, [job]);
      return { outcome: 'deleted' };
    });
  }

  async abandonJob({ job }: RequestOf<typeof abandonJob>): Promise<ReplyOf<typeof abandonJob>> {
    await dropUpload(this.db, { id: job, state: 'submitted' });
    return {};
  }

  /**
   * Deletes ended jobs older than `keptMs`, abandoned uploads, and scripts that no job refers to. Returns the IDs of
   * the deleted jobs.
   * Each transaction deletes a limited number of rows. If `stop` is aborted, the function returns after the current transaction. The next
   * call continues.
   */
  async deleteExpired(keptMs: number, stop?: AbortSignal): Promise<JobId[]> {
    const deleted: JobId[] = [];
    const repeat = async (max: number, deleteBatch: () => Promise<number>): Promise<void> => {
      while (stop?.aborted !== true && (await deleteBatch()) >= max);
    };
    await repeat(batchMax, async () => {
      const { hidden, reduced } = await hideOld(this.db, keptMs);
      deleted.push(...hidden.map(({ id }) => id));
      return hidden.length + reduced;
    });
    await repeat(1, async () => Number(await clearSome(this.db)));
    // With parameters instead of this text, Postgres could not use the index `jobs_unkept`, and would read all jobs.
    const findUncleared = (entities: EntityManager) =>
      selectKeys(entities, 'job').where('not is_kept and has_only_log').getMany();
    const uncleared = await this.db.withEntityManager(findUncleared);
    for (let from = 0; from < uncleared.length; from += batchMax) {
      const jobs = uncleared.slice(from, from + batchMax);
      await repeat(1, async () => Number(await this.db.withEntityManager((entities) => clearData(entities, jobs))));
    }
    const idle = { finished_at: IsNull(), state: 'submitted' as const, touched_at: isOlderThan(uploadDropMs) };
    for (const { no, id } of await this.db.withEntityManager((all) =>
      all.find(JobEntity, { select: { no: true, id: true }, where: idle }),
    )) {
      if (stop?.aborted === true) break;
      // Check the age again with a lock on the job, because a block may have arrived since the upload was found.
      if (await dropUpload(this.db, { ...idle, no })) deleted.push(id);
    }
    await repeat(scriptsMax, () => this.db.withEntityManager(deleteScripts));
    return deleted;
  }

  /** A node without access to the object storage leaves this to other nodes. */
  async deleteUnusedObjects(stop?: AbortSignal): Promise<void> {
    if (this.storage !== null) await deleteObjects(this.db, this.storage, stop);
  }
}

/**
 * Deletes scripts that no job refers to. The deletion checks the age again, because a new submission may have used a script since it was
 * found. Pages of objects are in the same table, and have their own retention.
 */
async function deleteScripts(entities: EntityManager): Promise<number> {
  const old = { touched_at: isOlderThan(blobGraceMs) };
  const unused = await entities
    .createQueryBuilder(BlobEntity, 'blob')
    .select(['blob.digest', 'blob.chunk'])
    .where(old)
    .andWhere('not exists (select from jobs where code = blob.digest)')
    .andWhere('not exists (select from objects where key = blob.digest)')
    .andWhere('not exists (select from gone_objects where key = blob.digest)')
    .limit(scriptsMax)
    .getMany();
  const { affected } = await entities.delete(BlobEntity, { ...old, digest: Any(unused.map(({ digest }) => digest)) });
  return affected ?? 0;
}

const anyOf = (jobs: ReadonlyArray<Pick<JobEntity, 'no'>>) => Any(jobs.map(({ no }) => no));

const selectKeys = (entities: EntityManager, alias: string) =>
  entities.createQueryBuilder(JobEntity, alias).select([`${alias}.no`, `${alias}.id`]);

/**
 * Deletes jobs from `jobs`, before their rows in other tables. So no client can read an incomplete result while the other rows are being
 * deleted. The caller must hold the lock on the references, so that no other transaction hides the same jobs.
 */
async function hideJobs(entities: EntityManager, query: Query, jobs: readonly JobKey[]): Promise<void> {
  if (jobs.length === 0) return;
  await recordDeletedRetries(
    query,
    jobs.map(({ no }) => no),
  );
  await entities.delete(JobEntity, { no: anyOf(jobs) });
  await entities.insert(
    DeletedJobEntity,
    jobs.map(({ no }) => ({ no })),
  );
  await entities.delete(IdempotencyKeyEntity, { job: Any(jobs.map(({ id }) => id)) });
}

/** Matches a `job` that its owner may want to inspect after its end. */
const hasReport = `(job.rejected > 0 or exists (select from events where events.job = job.id and kind in ('log', 'stderr')))`;

/** Makes the items and results of jobs with `keep: false` unreadable. {@link clearData} then deletes them. */
async function keepOnlyLog(entities: EntityManager, jobs: readonly JobEntity[]): Promise<void> {
  if (jobs.length === 0) return;
  await expireObjects(entities, jobs, { keepsLayer: true });
  await entities.delete(JobObjectEntity, { job_no: anyOf(jobs) });
  await entities.update(JobEntity, { no: anyOf(jobs) }, { has_only_log: true });
}

/** The output of a command that runs once is its log. */
const isResult = { kind: Not(encodeOutputKind('command')) };

/**
 * Deletes some of the items and results of jobs that have only their log. Returns true if rows may be left. When none are left, the jobs get
 * the retention of other jobs.
 */
async function clearData(entities: EntityManager, jobs: readonly JobKey[]): Promise<boolean> {
  const no = anyOf(jobs);
  if ((await deleteSome(entities, BlockEntity, { job_no: no })) === rowsPerStatementMax) return true;
  if ((await deleteSome(entities, OutputEntity, { job_no: no, ...isResult })) === rowsPerStatementMax) return true;
  await entities.update(JobEntity, { no }, { is_kept: true });
  return false;
}

/**
 * Hides old jobs that no other job and no consumer group needs. Old jobs, samples and jobs with `keep: false` have separate searches, each with an index.
 * `reduced` is the number of jobs that keep only their log.
 */
function hideOld(db: Database, keptMs: number): Promise<{ hidden: JobKey[]; reduced: number }> {
  return db.runEntityTransaction(async (entities, query) => {
    const selectOlder = (ms: number) =>
      selectKeys(entities, 'job')
        .where({ finished_at: isOlderThan(ms) })
        .andWhere(`not exists (select from jobs retry where ${refersTo('job.no')}) and not ${awaitsHandler}`)
        .orderBy('job.finished_at')
        .limit(batchMax);
    await lockReferences(query);
    const jobs = await selectOlder(keptMs).getMany();
    await hideJobs(entities, query, jobs);
    const samples = await selectOlder(sampleKeptMs).andWhere('job.is_sample').getMany();
    await hideJobs(entities, query, samples);
    const selectUnkept = (condition: string) =>
      selectOlder(limits.unkeptJobMs)
        .addSelect('job.code')
        .andWhere({ touched_at: isOlderThan(limits.unkeptJobMs) })
        .andWhere(`not job.is_kept and not job.has_only_log and ${condition}`)
        .getMany();
    const reported = await selectUnkept(hasReport);
    await keepOnlyLog(entities, reported);
    const unkept = await selectUnkept(`not ${hasReport}`);
    await expireObjects(entities, unkept, { keepsLayer: true });
    await hideJobs(entities, query, unkept);
    return { hidden: [...jobs, ...samples, ...unkept], reduced: reported.length };
  });
}

/**
 * Deletes some of the remaining rows of deleted jobs. Returns true if rows may be left. The caller must then call this function again.
 * Only one instance at a time deletes the rows of a job.
 */
function clearSome(db: Database): Promise<boolean> {
  const clear = async (entities: EntityManager): Promise<boolean> => {
    const lock = { mode: 'pessimistic_write', onLocked: 'skip_locked' } as const;
    const jobs = await entities.find(DeletedJobEntity, { order: { no: 'ASC' }, take: batchMax, lock });
    if (jobs.length === 0) return false;
    const no = anyOf(jobs);
    for (const table of jobTables)
      if ((await deleteSome(entities, table, { job_no: no })) === rowsPerStatementMax) return true;
    await entities.delete(DeletedJobEntity, { no });
    return jobs.length === batchMax;
  };
  return db.runEntityTransaction(clear);
}

/** Deletes at most `rowsPerStatementMax` rows. Returns their number. */
async function deleteSome(entities: EntityManager, table: EntityTarget<ObjectLiteral>, where: object): Promise<number> {
  // `delete` has no limit in Postgres, so a subquery selects the rows.
  const rows = entities.createQueryBuilder(table, 'old').select('ctid').where(where).limit(rowsPerStatementMax);
  const deletion = entities.createQueryBuilder().delete().from(table);
  const done = await deletion.where(`ctid = any(array(${rows.getQuery()}))`, rows.getParameters()).execute();
  return done.affected ?? 0;
}

/** Deletes the upload that matches `where`, and frees its idempotency key. Returns whether there was such an upload. */
function dropUpload(db: Database, where: FindOptionsWhere<JobEntity>): Promise<boolean> {
  return db.runEntityTransaction(async (entities) => {
    const job = await entities.findOne(JobEntity, { where, lock: { mode: 'pessimistic_write' } });
    if (job === null) return false;
    for (const table of jobTables) await entities.delete(table, { job_no: job.no });
    await entities.delete(JobEntity, { no: job.no });
    await entities.delete(IdempotencyKeyEntity, { job: job.id });
    return true;
  });
}
