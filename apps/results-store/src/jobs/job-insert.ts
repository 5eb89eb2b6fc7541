import {
  type BlockHead,
  type JobSpec,
  type PartKind,
  type RequestOf,
  type createJob,
  getOwner,
  limits,
} from '@das/contracts';
import { findOnlyPart, type getFirstState, getOpenFacts } from '@das/store-core';
import { encodePartKind } from '../database/codes.js';
import { compress } from '../database/compression.js';
import { type Sql, empty, inline, sql } from '../database/sql.js';
import { currentTermSql } from '../terms/term-rows.js';
import { toColumnText, toFolderDigest } from './job-rows.js';

type Request = RequestOf<typeof createJob>;
type First = ReturnType<typeof getFirstState>;
const chunkBytes = inline(limits.pageBytesMax);
const firstGeneration = inline(1);
const firstAttempt = inline(1);
const firstBlock = inline(0);
const firstItem = inline(0);
/** The column `command` of a command that runs once, until it has started. */
const commandNotStarted = '{}';

/**
 * Returns one statement that stores the idempotency key, job, code, first block and event. This is the fastest way to start a job. The
 * statement returns no row if the job exists, or if another job has the key. Concurrent statements with the same key wait for each other.
 * The event needs no lock, because no other writer knows the job yet.
 */
export async function createJobInsert(request: Request, first: First, raw: Uint8Array): Promise<Sql> {
  const { spec, codeText, block, key, objects = [], startOn } = request;
  const only = findOnlyPart(request, first);
  const keySql =
    key &&
    sql`key as (
    insert into submission_keys (owner, key, job, digest) values (${key.owner}, ${key.key}, ${spec.job}, ${key.digest})
    on conflict do nothing returning job),`;
  const onlyPartSql = only && insertOnlyPart(only, startOn);
  return sql`with ${keySql ?? empty}
    job as (${insertJob(spec, first, only ? first.items : 0)} ${key ? sql`from key` : empty}
      on conflict (id) do nothing returning no, id, state, code, items, created_at),
    ${spec.bundle ? empty : insertCode(codeText)} ${block ? await insertBlock(block, raw) : empty} ${onlyPartSql ?? empty}
    objects as (insert into job_objects (job_no, sha256) select distinct no, unnest(${objects}::text[]) from job),
    event as (insert into events (job, kind, event)
      select id, 'state', json_build_object('event', 'state', 'job', id, 'at', created_at, 'state', state, 'generation', ${firstGeneration})
      from job)
    select no, created_at, ${currentTermSql} as term from job`;
}

function insertJob(spec: JobSpec, { state, sealed, items }: First, cut: number): Sql {
  const { job, name, code, functions, options, command } = spec;
  const open = getOpenFacts(spec);
  return sql`
    insert into jobs (id, name, code, spec, state, sealed, items, cut,
      retries, retry_delay_ms, reduces, gathers, command, is_sample, open_input, is_kept, owner, folder_digest)
    select
      ${job} as id,
      ${toColumnText(name)} as name,
      ${code} as code,
      ${JSON.stringify(spec)} as spec,
      ${state} as state,
      ${sealed} as sealed,
      ${items} as items,
      ${cut} as cut,
      ${options.retries} as retries,
      ${options.retryDelayMs ?? null} as retry_delay_ms,
      ${functions.reduce} as reduces,
      ${functions.gather} as gathers,
      ${command?.once === true ? commandNotStarted : null} as command,
      ${options.sample !== undefined} as is_sample,
      ${open ? JSON.stringify(open) : null} as open_input,
      ${options.keep !== false} as is_kept,
      ${getOwner(spec)} as owner,
      ${toFolderDigest(options.origin?.folder)} as folder_digest`;
}

/** Stores the only part of a job, with a live attempt on `node`. The attempt has the form that `formatAttempts` writes. */
function insertOnlyPart(kind: PartKind, node: Request['startOn']): Sql {
  const liveAttempt = sql`json_build_array(${firstAttempt}, ${node}::text, ${currentTermSql}, created_at)`;
  return sql`part as (
    insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, avoid)
    select
      no as job_no,
      ${firstGeneration} as generation,
      ${encodePartKind(kind)} as kind,
      ${firstItem} as from_item,
      ${firstItem} + 1 as to_item,
      0 as tries,
      json_build_array(${liveAttempt})::text as attempts,
      '' as avoid
    from job),`;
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
    select
      no as job_no,
      ${firstGeneration} as generation,
      ${firstBlock} as no,
      ${firstItem} as from_item,
      items as to_item,
      ${raw.length} as bytes,
      ${compressed} as compressed,
      ${digest} as digest,
      ${Buffer.from(data)} as data
    from job),`;
}
