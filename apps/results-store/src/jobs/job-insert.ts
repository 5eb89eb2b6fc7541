import { type BlockHead, type JobSpec, type RequestOf, type createJob, getOwner, limits } from '@das/contracts';
import { findOnlyPart, type getFirstState, getOpenFacts } from '@das/store-core';
import { encodePartKind } from '../database/codes.js';
import { compress } from '../database/compression.js';
import { type Sql, empty, inline, sql } from '../database/sql.js';
import { currentTermSql } from '../terms/term-rows.js';
import { toColumnText, toFolderDigest } from './job-rows.js';

type Request = RequestOf<typeof createJob>;
type First = ReturnType<typeof getFirstState>;
const chunkBytes = inline(limits.pageBytesMax);

/**
 * Returns one statement that stores the idempotency key, job, code, first block and event. This is the fastest way to start a job. The
 * statement returns no row if the job exists, or if another job has the key. Concurrent statements with the same key wait for each other.
 * The event needs no lock, because no other writer knows the job yet.
 */
export async function createJobInsert(request: Request, first: First, raw: Uint8Array): Promise<Sql> {
  const { spec, codeText, block, key, objects = [], startOn } = request;
  const only = findOnlyPart(request, first);
  const takeKey =
    key &&
    sql`key as (
    insert into submission_keys (owner, key, job, digest) values (${key.owner}, ${key.key}, ${spec.job}, ${key.digest})
    on conflict do nothing returning job),`;
  const startPart =
    only &&
    sql`part as (
    insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, avoid)
    select no, 1, ${encodePartKind(only)}, 0, 1, 0,
      json_build_array(json_build_array(1, ${startOn}::text, ${currentTermSql}, created_at))::text, '' from job),`;
  return sql`with ${takeKey ?? empty}
    job as (${insertJob(spec, first, only ? first.items : 0)} ${key ? sql`from key` : empty}
      on conflict (id) do nothing returning no, id, state, code, items, created_at),
    ${spec.bundle ? empty : insertCode(codeText)} ${block ? await insertBlock(block, raw) : empty} ${startPart ?? empty}
    objects as (insert into job_objects (job_no, sha256) select distinct no, unnest(${objects}::text[]) from job),
    event as (insert into events (job, kind, event)
      select id, 'state', json_build_object('event', 'state', 'job', id, 'at', created_at, 'state', state, 'generation', 1) from job)
    select no, created_at, ${currentTermSql} as term from job`;
}

function insertJob(spec: JobSpec, { state, sealed, items }: First, cut: number): Sql {
  const { job, name, code, functions, options, command } = spec;
  const open = getOpenFacts(spec);
  return sql`
    insert into jobs (id, name, code, spec, state, sealed, items, cut,
      retries, retry_delay_ms, reduces, gathers, command, is_sample, open_input, is_kept, owner, folder_digest)
    select ${job}, ${toColumnText(name)}, ${code}, ${JSON.stringify(spec)}, ${state}, ${sealed}, ${items}, ${cut},
      ${options.retries}, ${options.retryDelayMs ?? null}, ${functions.reduce}, ${functions.gather},
      ${command?.once === true ? '{}' : null}, ${options.sample !== undefined},
      ${open ? JSON.stringify(open) : null}, ${options.keep !== false}, ${getOwner(spec)},
      ${toFolderDigest(options.origin?.folder)}`;
}

const insertCode = (text: string): Sql => sql`code as (
  insert into blobs (digest, chunk, data)
  select job.code, n, substring(script from n * ${chunkBytes} + 1 for ${chunkBytes})
  from job, (select ${Buffer.from(text)}::bytea as script) as given,
    generate_series(0, greatest(0, (octet_length(script) - 1) / ${chunkBytes})) as n
  on conflict (digest, chunk) do update set touched_at = excluded.touched_at),`;

async function insertBlock({ digest }: BlockHead, raw: Uint8Array): Promise<Sql> {
  const { compressed, data } = await compress(raw);
  return sql`block as (
    insert into blocks (job_no, generation, no, from_item, to_item, bytes, compressed, digest, data)
    select no, 1, 0, 0, items, ${raw.length}, ${compressed}, ${digest}, ${Buffer.from(data)} from job),`;
}
