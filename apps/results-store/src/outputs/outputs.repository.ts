import { type ReplyOf, type RequestOf, isOutputOfItems, limits, type readOutput } from '@das/contracts';
import { type RowPosition, type StoredOutputRow, takeOutputPage } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import type { TypedReply } from '@das/messaging';
import { decodeCode, encodeOutputKind, outputKinds } from '../database/codes.js';
import { decompress } from '../database/compression.js';
import { Database } from '../database/database.service.js';
import { standbyWaitSql } from '../database/transaction.js';
import { type Sql, empty, inline, nowMs, sql } from '../database/sql.js';
import { type FactsRow, requireData, requireRow } from '../jobs/job-rows.js';
import type { JobEntity } from '../jobs/job.entity.js';

interface OutputRecord {
  readonly kind: number;
  readonly bucket: number;
  readonly from: number;
  readonly to: number;
  readonly seq: number;
  readonly commit: number;
  readonly bytes: number;
  /** Total size of this row and all rows before it in the page (bytes). */
  readonly filled: number;
  readonly failed: boolean;
  readonly compressed: boolean;
  readonly data: Buffer;
}

/** Maximum number of rows that are read for one page. */
const rowsPerReadMax = 4_096;

/** The job, joined with one row of output. `from` is null if there is no such row. */
type FoundOutput = Pick<FactsRow, 'state' | 'generation'> &
  Pick<JobEntity, 'results_of' | 'has_only_log'> &
  (OutputRecord | { readonly from: null });

/**
 * A commit can be visible although no standby has it. If a failover loses it, another commit gets its number, and a cursor would skip that
 * one. So a read that returns rows or the end of the job waits for the standby. Jobs that ended an hour ago stay readable without one.
 */
const confirmedSql = sql`case when coalesce(j.finished_at > ${nowMs} - 3600000, page."from" is not null) then (${standbyWaitSql}) end`;

const getOrder = (byCommit: boolean): Sql => (byCommit ? sql`commit_no, from_item, seq` : sql`from_item, seq`);

/**
 * Selects the output rows after the cursor, up to the first row that does not fit into the page. This last row only shows that another page
 * follows, so its data stays in the database. The exception is `mayFitMore`: the caller removes rows, and the last row can then fit.
 * The statement also reads the job. A deletion removes the row in `jobs` first, and the output later. So if the statement finds the job,
 * the page is complete.
 */
const createOutputSql = (job: string, skipFailed: boolean, mayFitMore: boolean, rows: Sql, byCommit: boolean) => sql`
  select j.state, j.generation, j.results_of, j.has_only_log, ${confirmedSql} as confirmed, page.* from jobs j left join lateral (
    select kind, bucket, from_item as "from", to_item as "to", seq, bytes, filled, failed, compressed, commit_no as commit,
      case when filled <= ${inline(limits.pageBytesMax)} or filled = bytes or ${mayFitMore} then data end as data from (
      select *, sum(bytes) over (order by ${getOrder(byCommit)} rows unbounded preceding) as filled from (
        ${rows} ${skipFailed ? sql`and not failed` : empty}
        order by ${getOrder(byCommit)} limit ${inline(rowsPerReadMax)}) as rows) as filling
    where filled - bytes <= ${inline(limits.pageBytesMax)}) as page on true
  where j.id = ${job} order by ${byCommit ? sql`commit,` : empty} "from", seq`;

const selectOwnRows = (isWanted: Sql) =>
  sql`select * from outputs where job_no = j.no and generation = j.generation and ${isWanted}`;
/**
 * The rows of the job, and the rows of the earlier jobs that it continues. The failed items of the earlier jobs ran again in this job, so
 * their old error lines are omitted.
 */
const selectAllRows = (isWanted: Sql) => sql`select o.* from (
    select j.no, j.generation, true as own union all
    select e.no, e.generation, false from jobs e where e.no = any(j.results_of)) as source
  cross join lateral (
    select * from outputs where job_no = source.no and generation = source.generation and ${isWanted} and (source.own or not failed)
    order by from_item, seq limit ${inline(rowsPerReadMax)}) as o where true`;

/**
 * The results of items in the order of their commits. Commit 0 consists of the results that the job has taken over from earlier jobs. Only
 * a job with `kept` has such rows, and they have no index of their own.
 */
function selectRowsByCommit(commit: number, { from, seq }: RowPosition): Sql {
  const limit = sql`limit ${inline(rowsPerReadMax)}`;
  const committed = sql`select ${rowColumns}, commit_no from outputs
    where job_no = j.no and commit_no > 0 and (commit_no, from_item, seq) > (${commit}, ${from}, ${seq})
    order by commit_no, from_item, seq ${limit}`;
  if (commit > 0) return sql`select * from (${committed}) as committed where true`;
  const isKept = sql`j.kept > 0 and kind = ${encodeOutputKind('map')} and bucket = 0 and (from_item, seq) > (${from}, ${seq})
    and (commit_no = 0 or not source.own)`;
  return sql`select * from ((${committed}) union all
    (select ${rowColumns}, 0 from (${selectAllRows(isKept)}) as kept order by from_item, seq ${limit})) as both_kinds where true`;
}
const rowColumns = sql`kind, bucket, from_item, to_item, seq, bytes, failed, compressed, data`;

/** Reads the committed output of a job in pages. */
@Injectable()
export class OutputsRepository {
  constructor(private readonly db: Database) {}

  async readOutput(request: RequestOf<typeof readOutput>): Promise<TypedReply<ReplyOf<typeof readOutput>>> {
    const commit = request.after?.commit;
    const byCommit = commit !== undefined;
    // With `contiguousFrom`, the statement must also return the rows of failed items, because a missing row looks like a gap. `takeOutputPage`
    // removes these rows later.
    const inSql = request.skipFailed && request.contiguousFrom === undefined;
    let isContinued = byCommit;
    let after = request.after ?? { from: -1, seq: 0 };
    for (;;) {
      const isWanted = sql`kind = ${encodeOutputKind(request.kind)} and bucket = ${request.bucket} and (from_item, seq) > (${after.from}, ${after.seq})`;
      const source = byCommit
        ? selectRowsByCommit(commit, after)
        : isContinued
          ? selectAllRows(isWanted)
          : selectOwnRows(isWanted);
      const found: FoundOutput[] = await this.db.query(
        createOutputSql(request.job, inSql, request.skipFailed && !inSql, source, byCommit),
      );
      const { state, generation, results_of: earlier } = requireData(request.job, requireRow(request.job, found[0]));
      if (earlier !== null && isOutputOfItems(request) && !isContinued) {
        isContinued = true;
        continue;
      }
      const rows = found.filter((row) => row.from !== null);
      const all = rows.length < rowsPerReadMax && (rows.at(-1)?.filled ?? 0) <= limits.pageBytesMax;
      const page = takeOutputPage(rows.map(decodeOutput), { ...request, after }, all, limits.pageBytesMax);
      if (page.rows.length === 0 && page.more && page.scanned) {
        after = page.scanned;
        if (request.contiguousFrom !== undefined)
          request = { ...request, contiguousFrom: Math.max(request.contiguousFrom, page.scanned.to) };
        continue;
      }
      return {
        body: {
          rows: page.rows.map((row) => ({ ...toStoredRow(row), ...(byCommit && { commit: row.commit }) })),
          more: page.more,
          state,
          generation,
        },
        raw: Buffer.concat(await Promise.all(page.rows.map(decompress))),
      };
    }
  }
}

type HeadedOutput = StoredOutputRow & { readonly compressed: boolean; readonly data: Buffer };

const decodeOutput = (row: OutputRecord): HeadedOutput => ({ ...row, kind: decodeCode(outputKinds, row.kind) });
const toStoredRow = ({ kind, bucket, from, to, seq, bytes, failed }: HeadedOutput): StoredOutputRow => ({
  kind,
  bucket,
  from,
  to,
  seq,
  bytes,
  failed,
});
