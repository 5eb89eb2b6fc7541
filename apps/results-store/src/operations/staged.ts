import { type StoredPart, checkRows, mayCommit, pages, sliceRows, createStagedRowsFault } from '@das/store';
import { parsePartId, isJobEnded } from '@das/contracts';
import { encodeOutputKind, encodePartKind } from '../tables/codes.js';
import type { Database, Query } from '../database/database.js';
import type { OpenPartEntity } from '../database/entities.js';
import { pack } from '../tables/pack.js';
import { type FactsRow, lockJob } from '../tables/job-rows.js';
import type { StoreOperation, StoreRequest } from './operation.js';
import { toPartKey, lockOpenParts, openPart } from '../tables/part-rows.js';

const partColumns = 'job_no, generation, part_kind, part_from, part_to, part_tries';
const ofPart = `job_no = $1 and generation = $2 and part_kind = $3 and part_from = $4 and part_to = $5 and part_tries = $6`;

const toPartArguments = (job: FactsRow, part: StoredPart): number[] => [
  job.no,
  job.generation,
  encodePartKind(part.kind),
  part.from,
  part.to,
  part.tries,
];

export const stageOutput: StoreOperation<'stageOutput'> = async (db, request, raw) => {
  const { attempt, runId = '', rows } = request;
  if (rows.length === 0 && (await mayStillCommit(db, attempt))) return { outcome: 'staged' };
  const data = await Promise.all(sliceRows(rows, raw).map(pack));
  return db.runTransaction(async (query) => {
    const job = await lockJob(query, attempt.job, 'key share');
    if (isJobEnded(job.state)) return { outcome: 'jobEnded' };
    const key = attempt.generation === job.generation ? toPartKey(job.no, job.generation, attempt.part) : undefined;
    const part = key && (await lockOpenParts(query, [key]))[0]?.part;
    if (!part || !mayCommit(part, attempt.attempt)) return { outcome: 'staleAttempt' };
    checkRows(part, [part], rows);
    const named = [...toPartArguments(job, part), attempt.attempt, runId];
    for (const [i, row] of rows.entries()) {
      const bytes = data[i];
      if (bytes)
        await query(insertRow, [...named, ...toRowArguments(row), bytes.packed, Buffer.from(bytes.data)], 'stage');
    }
    await checkRoom(query, named);
    await query(
      `update open_parts set staged = true where job_no = $1 and generation = $2 and kind = $3
       and from_item = $4 and to_item = $5 and tries = $6 and not staged`,
      named.slice(0, 6),
    );
    return { outcome: 'staged' };
  });
};

/**
 * Returns whether an attempt may commit. If another transaction is ending the attempt, waits for that transaction.
 * This check runs every second. It is a single statement, because an instance that freezes within a longer transaction would keep the row
 * locked.
 */
async function mayStillCommit(
  db: Database,
  { job, generation, part, attempt }: StoreRequest<'stageOutput'>['attempt'],
): Promise<boolean> {
  const name = parsePartId(part);
  if (name === undefined) return false;
  const rows = await db.query<OpenPartEntity>(
    `select p.* from jobs j join open_parts p on p.job_no = j.no and p.generation = j.generation
     where j.id = $1 and j.generation = $2 and p.kind = $3 and p.from_item = $4 and p.to_item = $5 and p.tries = $6 for share of p`,
    [job, generation, encodePartKind(name.kind), name.from, name.to, name.tries],
    'is-live',
  );
  return rows.some((row) => mayCommit(openPart(row), attempt));
}

const insertRow = `insert into staged_outputs
  (${partColumns}, attempt, run, kind, bucket, from_item, to_item, seq, bytes, packed, data)
  values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16)
  on conflict (${partColumns}, attempt, run, kind, bucket, from_item, seq)
  do update set to_item = excluded.to_item, bytes = excluded.bytes, packed = excluded.packed, data = excluded.data`;

const toRowArguments = (row: StoreRequest<'stageOutput'>['rows'][number]): number[] => [
  encodeOutputKind(row.kind),
  row.bucket,
  row.from,
  row.to,
  row.seq,
  row.bytes,
];

/**
 * Checks that the attempt has not staged too many rows.
 * @throws Fault PAYLOAD_TOO_LARGE, which rolls the transaction back.
 */
async function checkRoom(query: Query, named: readonly (number | string)[]): Promise<void> {
  const [staged] = await query<{ n: number }>(
    `select count(*)::int as n from staged_outputs where ${ofPart} and attempt = $7 and run = $8`,
    named,
  );
  if ((staged?.n ?? 0) > pages.stagedRowsMax) throw createStagedRowsFault();
}

/**
 * Makes output visible that the committing attempt stored before its commit, if the output belongs to finished items. Deletes all other
 * output that was stored for the part before a commit.
 */
export async function commitStaged(
  query: Query,
  job: FactsRow,
  part: StoredPart,
  { attempt, runId = '', done }: StoreRequest<'commitPart'>,
): Promise<void> {
  const whole = part.kind !== 'map';
  await query(
    `insert into outputs (job_no, generation, kind, bucket, from_item, to_item, seq, bytes, packed, failed, data)
     select job_no, generation, kind, bucket, from_item, to_item, seq, bytes, packed, false, data from staged_outputs s
     where ${ofPart} and attempt = $7 and run = $8 and exists (
       select 1 from unnest($9::bigint[], $10::bigint[]) as d(f, t)
       where s.from_item >= d.f and ((${whole} and s.from_item < d.t) or (not ${whole} and s.to_item <= d.t)))`,
    [...toPartArguments(job, part), attempt.attempt, runId, done.map(({ from }) => from), done.map(({ to }) => to)],
  );
  await query(`delete from staged_outputs where ${ofPart}`, toPartArguments(job, part));
}
