import { Fault, type JobRecord, type ReplyOf, type RequestOf, type createJob } from '@das/contracts';
import type { JobId } from '@das/kernel';
import {
  checkBlock,
  checkDigest,
  checkSpec,
  createBundleNotFoundFault,
  findOnlyPart,
  getFirstState,
  startOnlyPart,
  toOpenPart,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Database, type Query } from '../database/database.service.js';
import { nowMs, sql } from '../database/sql.js';
import { findStored } from '../objects/object-rows.js';
import { type IdempotencyKeyRow, compareStoredKey, lockKey } from './idempotency-keys.js';
import { createJobInsert } from './job-insert.js';
import { findRecord } from './job-rows.js';
import { insertResubmission } from './resubmissions.js';

/** Creates jobs. A repeated submission finds its job by the ID or by the idempotency key. */
@Injectable()
export class JobCreationRepository {
  constructor(private readonly db: Database) {}

  async createJob(request: RequestOf<typeof createJob>, raw: Uint8Array): Promise<ReplyOf<typeof createJob>> {
    const { spec, codeText, block, key } = request;
    checkSpec(spec);
    if (spec.bundle === undefined) checkDigest('spec.code', spec.code, codeText);
    if (block) checkBlock(block, raw);
    const first = getFirstState(request);
    if (spec.bundle !== undefined && (await findStored(this.db.query, [spec.code])).length === 0) {
      const job = await this.db.runTransaction((query) => findRecord(query, spec.job));
      if (job === undefined) throw createBundleNotFoundFault(spec.code);
      return { job, existed: true };
    }
    const insert = await prepareInsert(request, first, raw);
    const made = await (spec.retry === undefined ? insert(this.db.query) : this.db.runTransaction(insert));
    if (made && spec.retry !== undefined) return { job: await requireRecord(this.db.query, spec.job), existed: false };
    if (made) return toCreatedReply(request, first, made);
    // Unlike a single statement, a transaction waits until the standby has the job.
    if (!key) return { job: await this.db.runTransaction((query) => requireRecord(query, spec.job)), existed: true };
    const reply = await this.db.runTransaction<Reply>(async (query) => {
      const held = await lockKey(query, key);
      const verdict = compareStoredKey(held, { job: spec.job, digest: key.digest });
      if (held && verdict !== 'free') return toKeyReply(query, held, verdict);
      if (held) await query(sql`delete from submission_keys where owner = ${key.owner} and key = ${key.key}`);
      const late = await insert(query);
      return late ? toCreatedReply(request, first, late) : { job: await requireRecord(query, spec.job), existed: true };
    });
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

type Reply = ReplyOf<typeof createJob>;
type Made = { readonly no: number; readonly created_at: number; readonly term: number };
type First = ReturnType<typeof getFirstState>;

/** Returns a function that creates the job. The function returns the number and time of the new job, or undefined if no job was created. */
async function prepareInsert(
  request: RequestOf<typeof createJob>,
  first: First,
  raw: Uint8Array,
): Promise<(query: Query) => Promise<Made | undefined>> {
  const statement = await createJobInsert(request, first, raw);
  const insert = async (query: Query): Promise<Made | undefined> => (await query<Made>(statement))[0];
  const { retry } = request.spec;
  return retry === undefined ? insert : (query) => insertResubmission(query, retry, insert);
}

function toCreatedReply(request: RequestOf<typeof createJob>, first: First, { created_at, term }: Made): Reply {
  const { spec, startOn } = request;
  const job = { spec, ...first, generation: 1, cut: 0, createdAt: created_at };
  const only = findOnlyPart(request, first);
  if (only === undefined || startOn === undefined) return { job, existed: false };
  const part = toOpenPart(startOnlyPart(only, startOn, term, created_at));
  return { job: { ...job, cut: first.items }, existed: false, started: { term, part } };
}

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
