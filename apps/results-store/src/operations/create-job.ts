import { Fault, type JobRecord, limits } from '@das/contracts';
import {
  createBundleNotFoundFault,
  checkBlock,
  checkDigest,
  checkSpec,
  findOnlyPart,
  getFirstState,
  getDefinedHooks,
  startOnlyPart,
  toOpenPart,
} from '@das/store';
import type { JobId } from '@das/kernel';
import type { Query } from '../database/database.js';
import { encodePartKind } from '../tables/codes.js';
import { pack } from '../tables/pack.js';
import { findStored } from './objects/objects.js';
import { findRecord, nowMs, toColumnText } from '../tables/job-rows.js';
import type { StoreOperation, StoreReply, StoreRequest } from './operation.js';
import { insertRetry } from './retries.js';
import { type SubmissionKeyRow, lockKey, compareStoredKey } from '../tables/submission-keys.js';

/**
 * Stores the submission key of a new job. If another job already has this key, the job is not created. Concurrent statements with the same
 * key wait for each other.
 */
const takeKeySql = `
  key as (
    insert into submission_keys (owner, key, job, digest) values ($24, $25, $1, $26)
    on conflict do nothing returning job),`;

/**
 * SQL expression for the current term. A leader's writes read the term with a lock. This statement needs no lock, because no leader knows
 * the new job before the statement has ended.
 */
const currentTerm = '(select term from leadership_term where id = 1)';

/**
 * Stores the submission key, job, code, first block and event in one statement, which is its own transaction. This is the fastest way to
 * start a job.
 */
const createSql = (keyed: boolean): string => `
  with ${keyed ? takeKeySql : ''}
  job as (
    insert into jobs (id, state, sealed, items, retries, reduces, code, spec, on_success, on_failure, gathers, command, name, is_sample, cut)
    select $1::text, $2::text, $3::boolean, $4::bigint, $5::int, $6::boolean, $7::text, $8::text, $15::boolean, $16::boolean, $17::boolean,
      $19::json, $20::text, $21::boolean, case when $22::smallint is null then 0 else $4::bigint end
    ${keyed ? 'from key' : ''} on conflict (id) do nothing returning no, created_at),
  code as (
    insert into blobs (digest, chunk, data)
    select $7, n, substring($9::bytea from n * $10::int + 1 for $10::int)
    from generate_series(0, greatest(0, (octet_length($9::bytea) - 1) / $10::int)) as n where $9::bytea is not null and exists (select from job)
    on conflict (digest, chunk) do update set touched_at = excluded.touched_at),
  block as (
    insert into blocks (job_no, generation, no, from_item, to_item, bytes, packed, digest, data)
    select no, 1, 0, 0, $4, $11, $12, $13, $14 from job where $13::text is not null),
  objects as (
    insert into job_objects (job_no, sha256) select distinct no, unnest($18::text[]) from job),
  part as (
    insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, avoid)
    select no, 1, $22, 0, 1, 0, json_build_array(json_build_array(1, $23::text, ${currentTerm}, created_at))::text, '' from job
    where $22 is not null),
  told as (
    insert into outbox (event) select json_build_object('event', 'state', 'job', $1::text, 'at', created_at, 'state', $2::text, 'generation', 1) from job)
  select no, created_at, ${currentTerm} as term from job`;

const statements = {
  plain: { text: createSql(false), name: 'create-job' },
  keyed: { text: createSql(true), name: 'create-job-keyed' },
};

export const createJob: StoreOperation<'createJob'> = async (db, request, raw) => {
  const { spec, codeText, block, key } = request;
  checkSpec(spec);
  if (spec.bundle === undefined) checkDigest('spec.code', spec.code, codeText);
  if (block) checkBlock(block, raw);
  const first = getFirstState(request);
  if (spec.bundle !== undefined && (await findStored(db.query, [spec.code])).length === 0) {
    const job = await db.runTransaction((query) => findRecord(query, spec.job));
    if (job === undefined) throw createBundleNotFoundFault(spec.code);
    return { job, existed: true };
  }
  const insert = await prepareInsert(request, first, raw);
  const made = await (spec.retry === undefined ? insert(db.query) : db.runTransaction((query) => insert(query)));
  if (made && spec.retry !== undefined) return { job: await requireRecord(db.query, spec.job), existed: false };
  if (made) return toCreatedReply(request, first, made);
  // Unlike a single statement, a transaction waits until the standby has the job.
  if (!key) return { job: await db.runTransaction((query) => requireRecord(query, spec.job)), existed: true };
  const reply = await db.runTransaction<Reply>(async (query) => {
    const held = await lockKey(query, key);
    const verdict = compareStoredKey(held, { job: spec.job, digest: key.digest });
    if (held && verdict !== 'free') return toKeyReply(query, held, verdict);
    if (held) await query('delete from submission_keys where owner = $1 and key = $2', [key.owner, key.key]);
    const late = await insert(query);
    return late ? toCreatedReply(request, first, late) : { job: await requireRecord(query, spec.job), existed: true };
  });
  // Do not update the job within the transaction above, because that could cause a deadlock. The transaction locks the submission key
  // first, but the deletion of an upload locks the job first.
  if (reply.existed && reply.key === undefined) await touchUpload(db.query, spec.job);
  return reply;
};

/** Records that an upload is still active. So a slow upload is not deleted before its first block is complete. */
async function touchUpload(query: Query, job: JobId): Promise<void> {
  await query(`update jobs set touched_at = ${nowMs} where id = $1 and state = 'submitted'`, [job], 'touch-upload');
}

type Reply = Awaited<StoreReply<'createJob'>>;
type Made = { readonly no: number; readonly created_at: number; readonly term: number };
type First = ReturnType<typeof getFirstState>;

/** Returns a function that creates the job. The function returns the number and time of the new job, or undefined if no job was created. */
async function prepareInsert(
  request: StoreRequest<'createJob'>,
  first: First,
  raw: Uint8Array,
): Promise<(query: Query) => Promise<Made | undefined>> {
  const { spec, codeText, block, key, objects, startOn } = request;
  const only = findOnlyPart(request, first);
  const stored = block ? await pack(raw) : undefined;
  const { onSuccess, onFailure } = getDefinedHooks(spec);
  const { text, name } = key ? statements.keyed : statements.plain;
  const values = [
    spec.job,
    first.state,
    first.sealed,
    first.items,
    spec.options.retries,
    spec.functions.reduce,
    spec.code,
    JSON.stringify(spec),
    spec.bundle ? null : Buffer.from(codeText),
    limits.pageBytesMax,
    block ? raw.length : null,
    stored?.packed ?? null,
    block?.digest ?? null,
    stored ? Buffer.from(stored.data) : null,
    onSuccess,
    onFailure,
    spec.functions.gather,
    objects ?? null,
    spec.command?.once === true ? '{}' : null,
    toColumnText(spec.name),
    spec.options.sample !== undefined,
    only === undefined ? null : encodePartKind(only),
    startOn ?? null,
    ...(key ? [key.owner, key.key, key.digest ?? null] : []),
  ];
  const insert = async (query: Query): Promise<Made | undefined> => (await query<Made>(text, values, name))[0];
  const { retry } = spec;
  return retry === undefined ? insert : (query) => insertRetry(query, retry, insert);
}

function toCreatedReply(request: StoreRequest<'createJob'>, first: First, { created_at, term }: Made): Reply {
  const { spec, startOn } = request;
  const job = { spec, ...first, generation: 1, cut: 0, createdAt: created_at };
  const only = findOnlyPart(request, first);
  if (only === undefined || startOn === undefined) return { job, existed: false };
  const part = toOpenPart(startOnlyPart(only, startOn, term, created_at));
  return { job: { ...job, cut: first.items }, existed: false, started: { term, part } };
}

async function toKeyReply(
  query: Query,
  { job: id, digest }: SubmissionKeyRow,
  verdict: Exclude<ReturnType<typeof compareStoredKey>, 'free'>,
): StoreReply<'createJob'> {
  const reply = { job: await requireRecord(query, id), existed: true };
  return verdict === 'own' ? reply : { ...reply, key: { verdict, ...(digest !== null && { digest }) } };
}

async function requireRecord(query: Query, id: JobId): Promise<JobRecord> {
  const record = await findRecord(query, id);
  // An earlier statement found the job, but the job may have been deleted since then. The caller can retry.
  if (!record) throw new Fault('STORE_UNAVAILABLE', `job ${id} is being deleted; try again`);
  return record;
}
