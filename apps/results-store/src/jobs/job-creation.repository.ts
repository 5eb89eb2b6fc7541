import {
  Fault,
  type JobRecord,
  type ReplyOf,
  type RequestOf,
  type createJob,
  type findNewestRetry,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import {
  checkBlock,
  checkDigest,
  checkSpec,
  chooseNewestRetry,
  createBundleNotFoundFault,
  describeTimes,
  findOnlyPart,
  getFirstState,
  startOnlyPart,
  toOpenPart,
} from '@das/store-core';
import { Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { compress } from '../database/compression.js';
import { Database, type Query } from '../database/database.service.js';
import { GroupCommit } from '../database/group-commit.js';
import { nowMs, sql } from '../database/sql.js';
import { type IdempotencyKeyRow, compareStoredKey, lockKey } from './idempotency-keys.js';
import { type InsertedJob, type InsertionRow, type NewJob, createJobsInsert } from './job-insert.js';
import { findRecord } from './job-rows.js';
import { toLeaderFields } from './quota-rows.js';
import { insertResubmission, listRelatives } from './resubmissions.js';

type Reply = ReplyOf<typeof createJob>;
/** `taken`: the job exists, or another job has its key. */
type Insertion = InsertedJob | 'taken' | 'lacksBundle';

/** Creates jobs with group commit. A repeated submission finds its job by the ID or by the idempotency key. */
@Injectable()
export class JobCreationRepository implements OnApplicationShutdown {
  readonly #insertions = new GroupCommit((jobs: readonly NewJob[]) => insertJobs(this.db.query, jobs));

  constructor(private readonly db: Database) {}

  onApplicationShutdown(): Promise<void> {
    return this.#insertions.waitUntilIdle();
  }

  async createJob(request: RequestOf<typeof createJob>, raw: Uint8Array): Promise<Reply> {
    const { spec, codeText, block, key } = request;
    checkSpec(spec);
    if (spec.bundle === undefined) checkDigest('spec.code', spec.code, codeText);
    if (block) checkBlock(block, raw);
    const task = {
      request,
      first: getFirstState(request),
      block: block && { ...(await compress(raw)), bytes: raw.length },
    };
    const bytes = raw.length + codeText.length;
    const inserted = await (spec.retry === undefined
      ? this.#insertions.submit({ task, key: key ? `${key.owner} ${key.key}` : spec.job, alone: false, bytes })
      : this.db.runTransaction((query) => insertAlone(query, task)));
    if (inserted === 'taken') return this.#resolveConflict(task);
    if (inserted !== 'lacksBundle')
      return spec.retry === undefined ? toCreatedReply(task, inserted) : toRetryReply(this.db.query, spec.job);
    const job = await this.db.runTransaction((query) => findRecord(query, spec.job));
    if (job === undefined) throw createBundleNotFoundFault(spec.code);
    return { job, existed: true };
  }

  async findNewestRetry({ job, key }: RequestOf<typeof findNewestRetry>): Promise<ReplyOf<typeof findNewestRetry>> {
    return chooseNewestRetry(await listRelatives(this.db.query, job, key), job);
  }

  /** Returns the job that has the ID or the key. Creates the new job if the key has become free. */
  async #resolveConflict(task: NewJob): Promise<Reply> {
    const { spec, key } = task.request;
    // Unlike a single statement, a transaction waits until the standby has the job.
    if (!key) return { job: await this.db.runTransaction((query) => requireRecord(query, spec.job)), existed: true };
    const reply = await this.db.runTransaction<Reply | undefined>(async (query) => {
      const { held, isOfOtherTenant } = await lockKey(query, key, spec.options.tenant);
      const verdict = compareStoredKey(held, { job: spec.job, digest: key.digest });
      if (held && verdict !== 'free') return toKeyReply(query, held, verdict);
      if (held) await query(sql`delete from submission_keys where job = ${held.job}`);
      const late = await insertAlone(query, { ...task, sharesKey: isOfOtherTenant });
      if (late === 'lacksBundle') throw createBundleNotFoundFault(spec.code);
      if (late !== 'taken')
        return spec.retry === undefined ? toCreatedReply(task, late) : toRetryReply(query, spec.job);
      const job = await findRecord(query, spec.job);
      return job && { job, existed: true };
    });
    // A concurrent submission has taken the key.
    if (reply === undefined) return this.#resolveConflict(task);
    // Do not update the job within the transaction above, because that could cause a deadlock. The transaction locks the idempotency key
    // first, but the deletion of an upload locks the job first.
    if (reply.existed && reply.key === undefined) await touchUpload(this.db.query, spec.job);
    return reply;
  }
}

/** Records that an upload is still active. So a slow upload is not deleted before its first block is complete. */
async function touchUpload(query: Query, job: JobId): Promise<void> {
  await query(sql`update jobs set touched_at = ${nowMs} where id = ${job} and state = 'submitted'`);
}

async function insertJobs(query: Query, jobs: readonly NewJob[]): Promise<Insertion[]> {
  const rows = new Map((await query<InsertionRow>(createJobsInsert(jobs))).map((row) => [row.id, row]));
  return jobs.map(({ request }) => {
    const row = rows.get(request.spec.job)!;
    if (row.no !== null) return row;
    return row.has_code ? 'taken' : 'lacksBundle';
  });
}

/** Stores one job in a transaction. A resubmission also takes over the data of its earlier job. */
async function insertAlone(query: Query, job: NewJob): Promise<Insertion> {
  const { retry } = job.request.spec;
  if (retry === undefined) return (await insertJobs(query, [job]))[0]!;
  let insertion: Insertion = 'taken';
  await insertResubmission(query, retry, async () => {
    insertion = (await insertJobs(query, [job]))[0]!;
    return typeof insertion === 'string' ? undefined : insertion;
  });
  return insertion;
}

function toCreatedReply({ request, first }: NewJob, inserted: InsertedJob): Reply {
  const { created_at, start_at, term } = inserted;
  const { spec, startOn } = request;
  const times = describeTimes(spec, { createdAt: created_at, startAt: start_at ?? undefined }, created_at);
  const job = {
    spec,
    ...first,
    generation: 1,
    cut: 0,
    createdAt: created_at,
    ...times,
    ...toLeaderFields(inserted, created_at),
  };
  const only = findOnlyPart(request, first);
  if (only === undefined || startOn === undefined || inserted.is_held) return { job, existed: false };
  const part = toOpenPart(startOnlyPart(only, startOn, term, created_at));
  return { job: { ...job, cut: first.items }, existed: false, started: { term, part } };
}

/** A resubmission has the parts and results of its earlier job, so its record is read again. */
const toRetryReply = async (query: Query, job: JobId): Promise<Reply> => ({
  job: await requireRecord(query, job),
  existed: false,
});

async function toKeyReply(
  query: Query,
  { job: id, digest }: IdempotencyKeyRow,
  verdict: Exclude<ReturnType<typeof compareStoredKey>, 'free'>,
): Promise<ReplyOf<typeof createJob>> {
  const reply = { job: await requireRecord(query, id), existed: true };
  return verdict === 'own' ? reply : { ...reply, key: { verdict, ...(digest !== null && { digest }) } };
}

async function requireRecord(query: Query, id: JobId): Promise<JobRecord> {
  const record = await findRecord(query, id);
  // An earlier statement found the job, but the job may have been deleted since then. The caller can retry.
  if (!record) throw new Fault('STORE_UNAVAILABLE', `job ${id} is being deleted; try again`);
  return record;
}
