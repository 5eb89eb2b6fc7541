import {
  type JobSpec,
  type RequestOf,
  calculateStartGapMs,
  type createJob,
  findLine,
  getOwner,
  inheritedAt,
  joinsQuota,
  limits,
  listQuotas,
} from '@das/contracts';
import { type JobId, parseTime } from '@das/kernel';
import { findOnlyPart, type getFirstState, getOpenFacts } from '@das/store-core';
import { encodePartKind } from '../database/codes.js';
import type { StoredBytes } from '../database/compression.js';
import { type Sql, empty, inline, nowMs, sql, toTable } from '../database/sql.js';
import { currentTermSql } from '../terms/term-rows.js';
import { toTenantOwner } from './idempotency-keys.js';
import { toColumnText, toFolderDigest } from './job-rows.js';
import { type QuotasRow, followsColumn, isPaused, quotasColumn, upsertQuotas } from './quota-rows.js';

/** A checked request. `block` has the items, if the request contains them. */
export interface NewJob {
  readonly request: RequestOf<typeof createJob>;
  readonly first: ReturnType<typeof getFirstState>;
  readonly block: (StoredBytes & { readonly bytes: number }) | undefined;
  /** Another tenant had the key first, and the transaction has locked its row. */
  readonly sharesKey?: boolean;
}

export interface InsertedJob extends QuotasRow {
  readonly no: number;
  readonly start_at: number | null;
  /** A quota of the job is paused, so the job has no part yet. */
  readonly is_held: boolean;
  readonly created_at: number;
  readonly term: number;
}

/** A row that {@link createJobsInsert} returns. */
export type InsertionRow = { readonly id: JobId; readonly has_code: boolean } & (InsertedJob | { readonly no: null });

const chunkBytes = inline(limits.pageBytesMax);
const firstGeneration = inline(1);
const firstAttempt = inline(1);
const firstBlock = inline(0);
const firstItem = inline(0);
/** The column `command` of a command that runs once, until it has started. */
const commandNotStarted = {};

const jobColumns = sql`id, name, code, spec, state, sealed, items, tenant, quota_keys, line,
  retries, retry_delay_ms, reduces, gathers, command, is_sample, open_input, is_kept, owner, folder_digest`;
const givenRecord = `id text, name text, code text, spec text, state text, sealed boolean, items bigint, cut bigint,
  retries int, retry_delay_ms int, reduces boolean, gathers boolean, command json, is_sample boolean, open_input json, is_kept boolean,
  owner text, folder_digest text, has_bundle boolean, key_owner text, tenant_owner text, key text, key_digest text, objects text[], part_kind smallint, part_node text,
  tenant text, quota_keys text[], named json, line text, delay_ms bigint, asked_start bigint,
  block_bytes int, block_digest text, compressed boolean, data_offset int, data_length int`;

/**
 * Returns one statement that stores jobs, each with its idempotency key, code, first block and event. A job gets no number
 * if it exists, if another job has its key, or if its bundle is missing. Concurrent statements with the same key wait for each other, and take their keys in a
 * fixed order. The events need no lock, because no other writer knows the jobs yet.
 */
export function createJobsInsert(jobs: readonly NewJob[]): Sql {
  let offset = 0;
  const rows = jobs.map((job) => {
    const row = toGivenJson(job, offset);
    offset += row.data_length ?? 0;
    return row;
  });
  const allData = Buffer.concat(jobs.flatMap(({ block }) => block?.data ?? []));
  return sql`with asked as (
      select *, not has_bundle or exists (select from objects where sha256 = code and sealed) as has_code,
        part_kind is not null and ${isPaused} as is_held, now + greatest(delay_ms, asked_start - now) as start_at
      from (select *, ${nowMs} as now from ${toTable(rows, givenRecord)} offset 0) j),
    given as (select * from asked where has_code),
    key as (
      insert into submission_keys (owner, key, job, digest)
      select key_owner, key, id, key_digest from given
      where key is not null and not exists (select from submission_keys k where k.owner = tenant_owner and k.key = given.key)
      order by key_owner, key
      on conflict do nothing returning job),
    inserted as (
      insert into jobs (${jobColumns}, cut, created_at, start_at, is_asleep)
      select ${jobColumns}, case when is_held then 0 else cut end, now, start_at,
        coalesce(start_at > now + ${inline(limits.wakeAheadMs)}, false)
      from given where key is null or id in (select job from key)
      on conflict (id) do nothing returning no, id, created_at),
    job as (select no, created_at, given.* from inserted join given using (id)),
    ${insertCode(jobs)}
    block as (
      insert into blocks (job_no, generation, no, from_item, to_item, bytes, compressed, digest, data)
      select no, ${firstGeneration}, ${firstBlock}, ${firstItem}, items, block_bytes, compressed, block_digest,
        substring(${allData}::bytea from data_offset + 1 for data_length)
      from job where block_digest is not null),
    part as (${insertOnlyParts}),
    quota as (${upsertQuotas}),
    referred as (insert into job_objects (job_no, sha256) select distinct no, unnest(objects) from job),
    event as (insert into events (job, kind, event)
      select id, 'state', json_build_object('event', 'state', 'job', id, 'at', created_at, 'state', state, 'generation', ${firstGeneration})
      from job)
    select id, has_code, no, created_at, start_at, is_held, ${currentTermSql} as term, ${quotasColumn}, ${followsColumn}
    from (asked left join inserted using (id)) j`;
}

function toGivenJson({ request, first, block, sharesKey }: NewJob, offset: number) {
  const { spec, key, objects, startOn } = request;
  const { job, name, code, functions, options, command } = spec;
  const only = findOnlyPart(request, first);
  const tenantOwner = key && toTenantOwner(key, options.tenant);
  return {
    id: job,
    name: toColumnText(name),
    code,
    // Postgres rejects JSON with the escape of NUL or of a lone surrogate. As a string, the spec keeps its escapes.
    spec: JSON.stringify(spec),
    state: first.state,
    sealed: first.sealed,
    items: first.items,
    cut: only ? first.items : 0,
    retries: options.retries,
    retry_delay_ms: options.retryDelayMs,
    reduces: functions.reduce,
    gathers: functions.gather,
    command: command?.once === true ? commandNotStarted : undefined,
    is_sample: options.sample !== undefined,
    open_input: getOpenFacts(spec),
    is_kept: options.keep !== false,
    owner: getOwner(spec),
    folder_digest: toFolderDigest(options.origin?.folder),
    ...toSchedulingJson(spec),
    has_bundle: spec.bundle !== undefined,
    key_owner: sharesKey === true ? tenantOwner : key?.owner,
    tenant_owner: tenantOwner,
    key: key?.key,
    key_digest: key?.digest,
    objects,
    part_kind: only && encodePartKind(only),
    part_node: startOn,
    block_bytes: block?.bytes,
    block_digest: request.block?.digest,
    compressed: block?.compressed,
    data_offset: offset,
    data_length: block?.data.length,
  };
}

/** `delay_ms` is at least 0 if the job has any start time, so that a time in the past means now. */
function toSchedulingJson(spec: JobSpec) {
  const { tenant, delayMs, startAt } = spec.options;
  const quotas = listQuotas(spec.options);
  return {
    tenant,
    line: findLine(spec),
    delay_ms: startAt === undefined ? delayMs : 0,
    asked_start: startAt === undefined ? undefined : parseTime(startAt),
    ...(quotas.length > 0 && {
      quota_keys: quotas.map(({ key }) => key),
      named: quotas.map((quota) => ({
        ...quota,
        gap_ms: calculateStartGapMs(quota.rate),
        ...(joinsQuota(spec, quota) && { set_at: inheritedAt }),
      })),
    }),
  };
}

/** Stores the only part of a job, with a live attempt. The attempt has the form that `formatAttempts` writes. */
const insertOnlyParts = sql`
  insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, avoid)
  select no, ${firstGeneration}, part_kind, ${firstItem}, ${firstItem} + 1, 0,
    json_build_array(json_build_array(${firstAttempt}, part_node, ${currentTermSql}, created_at))::text, ''
  from job where part_kind is not null and not is_held`;

/** Sends each script once, and writes the scripts in a fixed order. */
function insertCode(jobs: readonly NewJob[]): Sql {
  const texts = new Map(
    jobs.flatMap(({ request: { spec, codeText } }) => (spec.bundle ? [] : [[spec.code, codeText]])),
  );
  if (texts.size === 0) return empty;
  const scripts = [...texts.values()].map((text) => Buffer.from(text));
  let offset = 0;
  const heads = [...texts.keys()].map((digest, at) => {
    const head = { digest, data_offset: offset, bytes: scripts[at]!.length };
    offset += head.bytes;
    return head;
  });
  return sql`code as (
    insert into blobs (digest, chunk, data)
    select digest, n,
      substring(${Buffer.concat(scripts)}::bytea from data_offset + n * ${chunkBytes} + 1 for least(${chunkBytes}, bytes - n * ${chunkBytes}))
    from ${toTable(heads, 'digest text, data_offset int, bytes int')}, generate_series(0, greatest(0, (bytes - 1) / ${chunkBytes})) as n
    where digest in (select code from job) order by digest, n
    on conflict (digest, chunk) do update set touched_at = excluded.touched_at),`;
}
