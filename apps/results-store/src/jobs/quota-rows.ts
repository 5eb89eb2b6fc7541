/* The statements about quotas that are a part of larger ones. `j` is a row with the columns of a job. */
import type { JobRecord } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type StoredQuota, toQuotaState } from '@das/store-core';
import { type Sql, inline, nowMs, sql, toTable } from '../database/sql.js';
import type { QuotaEntity } from './quota.entity.js';

/** Equal values are written only this often (ms), so that submissions rarely wait for the lock of a busy quota. */
export const quotaRenewalMs = 10_000;

const isOfJob = sql`q.owner = j.owner and q.key = any(j.quota_keys)`;

/** The columns of {@link QuotasRow}. */
export const quotasColumn = sql`case when j.quota_keys is not null
  then (select json_agg(q) from quotas q where ${isOfJob}) end as quotas`;
export const followsColumn = sql`case when j.line is not null then (select case when e.cut = 0 then e.id end from jobs e
  where e.line = j.line and e.owner = j.owner and e.finished_at is null and not e.is_asleep and e.state <> 'submitted'
    and e.created_at < j.created_at order by e.created_at desc, e.id desc limit 1) end as follows`;
export const isPaused = sql`exists (select from quotas q where ${isOfJob} and q.paused_until > ${nowMs})`;

export interface QuotasRow {
  readonly quotas: readonly QuotaEntity[] | null;
  readonly follows?: JobId | null;
}

export const toStoredQuota = (row: QuotaEntity): StoredQuota => ({
  key: row.key,
  ...(row.rate !== null && { rate: row.rate }),
  ...(row.concurrency !== null && { concurrency: row.concurrency }),
  setAt: row.set_at,
  nextStartAt: row.next_start_at,
  pausedUntil: row.paused_until,
});

/** Returns the fields of a record that only the leader needs. */
export const toLeaderFields = ({ quotas, follows }: QuotasRow, now: number): Pick<JobRecord, 'quotas' | 'follows'> => ({
  ...(quotas && { quotas: quotas.map((row) => toQuotaState(toStoredQuota(row), now)) }),
  ...(follows && { follows }),
});

/**
 * Gives each quota the values of the newest of the rows `job`, whose column `named` lists their quotas. The last start keeps its time, so
 * changes of the rate gain no further start.
 */
export const upsertQuotas = sql`insert into quotas (owner, key, rate, concurrency, gap_ms, set_at)
  select owner, key, n.rate, n.concurrency, n.gap_ms, n.set_at from (
    select distinct on (owner, x.key) owner, x.key, rate, concurrency, gap_ms, coalesce(set_at, created_at) as set_at
    from job, json_to_recordset(named) as x(key text, rate text, concurrency int, gap_ms double precision, set_at bigint)
    order by owner, x.key, x.set_at is null desc, no desc) n left join quotas q using (owner, key)
  where (n.rate, n.concurrency) is distinct from (q.rate, q.concurrency) or q.set_at < n.set_at - ${inline(quotaRenewalMs)}
  order by owner, key
  on conflict (owner, key) do update set rate = excluded.rate, concurrency = excluded.concurrency, gap_ms = excluded.gap_ms,
    set_at = excluded.set_at, next_start_at = quotas.next_start_at - quotas.gap_ms + excluded.gap_ms
  where quotas.set_at <= excluded.set_at`;

/** Pauses the first quota of each job. */
export const createQuotaPause = (pauses: readonly { readonly no: number; readonly until: number }[]): Sql =>
  sql`insert into quotas (owner, key, paused_until)
    select owner, quota_keys[1], max(until) from ${toTable(pauses, 'no int, until bigint')} join jobs using (no)
    where quota_keys is not null group by 1, 2 order by 1, 2
    on conflict (owner, key) do update set paused_until = greatest(quotas.paused_until, excluded.paused_until)`;
