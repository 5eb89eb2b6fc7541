import {
  type OutputRow,
  type ReplyOf,
  type RequestOf,
  type commitPart,
  isJobEnded,
  parsePartId,
  type stageOutput,
} from '@das/contracts';
import { type StoredPart, checkRows, createStagedRowsFault, mayCommit, pages, sliceRows } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { encodeOutputKind, encodePartKind } from '../database/codes.js';
import { type StoredBytes, compress } from '../database/compression.js';
import { Database, type Query, type WriteAtCommit } from '../database/database.service.js';
import { type Sql, sql } from '../database/sql.js';
import { type FactsRow, lockJob } from '../jobs/job-rows.js';
import { selectCommitNumber } from '../outputs/output-rows.js';
import { lockOpenParts, fromOpenPartRow, openPartColumns, toPartKey } from './part-rows.js';
import type { OpenPartEntity } from './part.entity.js';

const runColumns = sql`job_no, generation, part_kind, part_from, part_to, part_tries, attempt, run`;

/** Returns the primary key of a part as a list of values. */
const listKey = ({ no, generation }: FactsRow, { kind, from, to, tries }: StoredPart): Sql =>
  sql`${no}, ${generation}, ${encodePartKind(kind)}, ${from}, ${to}, ${tries}`;

/** Stores the output of an attempt that has not committed yet. */
@Injectable()
export class StagedOutputRepository {
  constructor(private readonly db: Database) {}

  async stageOutput(request: RequestOf<typeof stageOutput>, raw: Uint8Array): Promise<ReplyOf<typeof stageOutput>> {
    const { attempt, runId = '', rows } = request;
    if (rows.length === 0 && (await mayStillCommit(this.db, attempt))) return { outcome: 'staged' };
    const data = await Promise.all(sliceRows(rows, raw).map(compress));
    return this.db.runTransaction(async (query) => {
      const job = await lockJob(query, attempt.job, 'key share');
      if (isJobEnded(job.state)) return { outcome: 'jobEnded' };
      const key = attempt.generation === job.generation ? toPartKey(job.no, job.generation, attempt.part) : undefined;
      const part = key && (await lockOpenParts(query, [key]))[0]?.part;
      if (!part || !mayCommit(part, attempt.attempt)) return { outcome: 'staleAttempt' };
      checkRows(part, [part], rows);
      const run = sql`${listKey(job, part)}, ${attempt.attempt}, ${runId}`;
      for (const [i, row] of rows.entries()) if (data[i]) await query(createRowInsert(run, row, data[i]));
      await checkRoom(query, run);
      await query(sql`update open_parts set staged = true
      where (job_no, generation, kind, from_item, to_item, tries) = (${listKey(job, part)}) and not staged`);
      return { outcome: 'staged' };
    });
  }
}

/**
 * Returns whether an attempt may commit. If another transaction is ending the attempt, waits for that transaction.
 * This check runs every second. It is a single statement, because an instance that freezes within a longer transaction would keep the row
 * locked.
 */
async function mayStillCommit(
  db: Database,
  { job, generation, part, attempt }: RequestOf<typeof stageOutput>['attempt'],
): Promise<boolean> {
  const name = parsePartId(part);
  if (name === undefined) return false;
  const rows = await db.query<OpenPartEntity>(
    sql`select ${openPartColumns} from jobs j join open_parts p on p.job_no = j.no and p.generation = j.generation
     where j.id = ${job} and j.generation = ${generation} and p.kind = ${encodePartKind(name.kind)}
       and p.from_item = ${name.from} and p.to_item = ${name.to} and p.tries = ${name.tries} for share of p`,
  );
  return rows.some((row) => mayCommit(fromOpenPartRow(row), attempt));
}

const createRowInsert = (run: Sql, row: OutputRow, { compressed, data }: StoredBytes): Sql => sql`
  insert into staged_outputs (${runColumns}, kind, bucket, from_item, to_item, seq, bytes, compressed, data)
  values (${run}, ${encodeOutputKind(row.kind)}, ${row.bucket}, ${row.from}, ${row.to}, ${row.seq}, ${row.bytes}, ${compressed}, ${Buffer.from(data)})
  on conflict (${runColumns}, kind, bucket, from_item, seq)
  do update set to_item = excluded.to_item, bytes = excluded.bytes, compressed = excluded.compressed, data = excluded.data`;

/**
 * Checks that the attempt has not staged too many rows.
 * @throws Fault PAYLOAD_TOO_LARGE, which rolls the transaction back.
 */
async function checkRoom(query: Query, run: Sql): Promise<void> {
  const [staged] = await query<{ n: number }>(
    sql`select count(*)::int as n from staged_outputs where (${runColumns}) = (${run})`,
  );
  if ((staged?.n ?? 0) > pages.stagedRowsMax) throw createStagedRowsFault();
}

/**
 * Makes output visible that the committing attempt stored before its commit, if the output belongs to finished items. Deletes all other
 * output that was stored for the part before a commit.
 */
export function commitStaged(
  writeAtCommit: WriteAtCommit,
  job: FactsRow,
  part: StoredPart,
  { attempt, runId = '', done }: RequestOf<typeof commitPart>,
  laterCommits: number | undefined,
): void {
  const key = listKey(job, part);
  const endsInside = part.kind === 'map' ? sql`s.to_item <= done.to_item` : sql`s.from_item < done.to_item`;
  const commit = selectCommitNumber(sql`s.job_no`, sql`${laterCommits ?? null}::int`);
  writeAtCommit(sql`
    insert into outputs (job_no, generation, kind, bucket, from_item, to_item, seq, bytes, compressed, failed, data, commit_no)
    select job_no, generation, kind, bucket, from_item, to_item, seq, bytes, compressed, false, data, ${commit} from staged_outputs s
    where (${runColumns}) = (${key}, ${attempt.attempt}, ${runId}) and exists (
      select from unnest(${done.map(({ from }) => from)}::bigint[], ${done.map(({ to }) => to)}::bigint[]) as done(from_item, to_item)
      where s.from_item >= done.from_item and ${endsInside})`);
  writeAtCommit(
    sql`delete from staged_outputs where (job_no, generation, part_kind, part_from, part_to, part_tries) = (${key})`,
  );
}
