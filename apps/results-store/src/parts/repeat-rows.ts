import type { PartKind, Repeat } from '@das/contracts';
import { addRepeats } from '@das/store-core';
import { decodeCode, encodePartKind, partKinds } from '../database/codes.js';
import type { Query, WriteAtCommit } from '../database/database.service.js';
import { type Sql, sql, toTable } from '../database/sql.js';
import type { FactsRow } from '../jobs/job-rows.js';
import type { JobEntity } from '../jobs/job.entity.js';
import { countRepeats } from '../metrics/increment-rows.js';
import type { RepeatEntity } from './repeat.entity.js';

const toRows = (repeats: readonly Repeat[]): Sql =>
  toTable(
    repeats.map(({ kind, from, to, cause }) => ({ kind: encodePartKind(kind), from_item: from, to_item: to, cause })),
    'kind smallint, from_item bigint, to_item bigint, cause text',
  );

const fromRow = ({ kind, from_item: from, to_item: to, cause }: RepeatEntity): Repeat => ({
  kind: decodeCode(partKinds, kind),
  from,
  to,
  cause,
});

/** Selects the rows `r` that end after an item. The ranges do not overlap, so the index finds the first one. */
const endsAfter = (no: number, kind: Sql, item: Sql): Sql =>
  sql`r.job_no = ${no} and r.kind = ${kind} and r.to_item > ${item} and r.from_item >=
    (select coalesce(max(from_item), 0) from repeats where job_no = ${no} and kind = ${kind} and from_item <= ${item})`;

export async function readRepeats(
  query: Query,
  { no }: FactsRow,
  { kind, from, limit }: { readonly kind: PartKind; readonly from: number; readonly limit: number },
): Promise<Repeat[]> {
  const isListed = endsAfter(no, sql`${encodePartKind(kind)}`, sql`${from}`);
  const rows = await query<RepeatEntity>(
    sql`select * from repeats r where ${isListed} order by from_item limit ${limit}`,
  );
  return rows.map(fromRow);
}

/** Stores and counts the items among `started` that have not run again before. The job must be locked. */
export async function writeRepeats(
  query: Query,
  writeAtCommit: WriteAtCommit,
  { no }: FactsRow,
  started: readonly Repeat[],
): Promise<void> {
  const [[job], known] = await Promise.all([
    query<Pick<JobEntity, 'repeated'>>(sql`select repeated from jobs where no = ${no}`),
    query<RepeatEntity>(sql`select r.* from ${toRows(started)}, lateral
      (select * from repeats r where ${endsAfter(no, sql`x.kind`, sql`x.from_item`)} and r.from_item < x.to_item) r`),
  ]);
  const { added, counts } = addRepeats(started, known.map(fromRow), job?.repeated ?? undefined);
  if (added.length === 0) return;
  writeAtCommit(sql`with added as (insert into repeats (job_no, kind, from_item, to_item, cause)
      select ${no}, kind, from_item, to_item, cause from ${toRows(added)} returning *),
    counted as (${countRepeats})
    update jobs set repeated = ${JSON.stringify(counts)} where no = ${no}`);
}
