import {
  type AttemptRef,
  Fault,
  type ReplyOf,
  type RequestOf,
  type commitPart,
  parsePartId,
  type stageOutput,
} from '@das/contracts';
import {
  type StageDecision,
  type StoredCheckpoint,
  type StoredPart,
  createStagedRowsFault,
  decideStaging,
  mayCommit,
  pages,
  sliceRows,
  toCheckpoint,
} from '@das/store-core';
import { Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { encodeOutputKind, encodePartKind } from '../database/codes.js';
import { type StoredBytes, compress } from '../database/compression.js';
import { Database, type Query, type WriteAtCommit } from '../database/database.service.js';
import { GroupCommit } from '../database/group-commit.js';
import { type Sql, sql, toTable } from '../database/sql.js';
import { type FactsRow, lockJobs, requireRow } from '../jobs/job-rows.js';
import { selectCommitNumber } from '../outputs/output-rows.js';
import {
  type FoundPart,
  createPartKey,
  fromOpenPartRow,
  keyMatch,
  keyRecord,
  lockPartsOfAttempts,
  openPartColumns,
} from './part-rows.js';
import type { OpenPartEntity } from './part.entity.js';

type StageRequest = RequestOf<typeof stageOutput>;
type StageReply = ReplyOf<typeof stageOutput>;

/** One request, with its compressed rows. */
interface StageTask {
  readonly request: StageRequest;
  readonly data: readonly StoredBytes[];
}

interface AcceptedTask extends StageTask, StageDecision {
  readonly job: FactsRow;
  readonly part: StoredPart;
}

const partColumns = sql`job_no, generation, part_kind, part_from, part_to, part_tries`;
const runColumns = sql`${partColumns}, attempt, run`;
const rowColumns = sql`kind, bucket, from_item, to_item, seq, bytes, compressed`;
const runRecord = `job_no int, generation smallint, part_kind smallint, part_from bigint, part_to bigint, part_tries smallint, attempt int,
  run text`;
const rowRecord = `${runRecord}, kind smallint, bucket smallint, from_item bigint, to_item bigint, seq int, bytes int, compressed boolean,
  data_offset int, data_length int`;

/** Returns the primary key of a part as a list of values. */
const listKey = ({ no, generation }: FactsRow, { kind, from, to, tries }: StoredPart): Sql =>
  sql`${no}, ${generation}, ${encodePartKind(kind)}, ${from}, ${to}, ${tries}`;

/** Stores the output of attempts that have not committed yet. Each running part with effects sends some, so they share transactions. */
@Injectable()
export class StagedOutputRepository implements OnApplicationShutdown {
  readonly #tasks = new GroupCommit<StageTask, StageReply>((tasks) =>
    this.db.runTransaction((query) => stageAll(query, tasks)),
  );

  constructor(private readonly db: Database) {}

  async stageOutput(request: StageRequest, raw: Uint8Array): Promise<StageReply> {
    const { attempt, rows, checkpoint, resumes } = request;
    const isCheck = rows.length === 0 && checkpoint === undefined && resumes === undefined;
    if (isCheck && (await mayStillCommit(this.db, attempt))) return { outcome: 'staged' };
    const task = { request, data: await Promise.all(sliceRows(rows, raw).map(compress)) };
    const key = `${attempt.job} ${attempt.generation} ${attempt.part}`;
    return this.#tasks.submit({ task, key, alone: false, bytes: raw.length + (checkpoint?.records?.length ?? 0) });
  }

  onApplicationShutdown(): Promise<void> {
    return this.#tasks.waitUntilIdle();
  }
}

/** Takes its locks in the same order as a commit. */
async function stageAll(query: Query, tasks: readonly StageTask[]): Promise<(StageReply | Error)[]> {
  const attempts = tasks.map(({ request }) => request.attempt);
  const [jobs, parts] = await Promise.all([
    lockJobs(query, [...new Set(attempts.map(({ job }) => job))], 'key share'),
    lockPartsOfAttempts(query, attempts),
  ]);
  const accepted: AcceptedTask[] = [];
  const replies: (StageReply | Error)[] = [];
  for (const task of tasks) {
    const { attempt } = task.request;
    try {
      const job = requireRow(attempt.job, jobs.get(attempt.job));
      const part = findPart(parts, job, attempt);
      const decision = decideStaging(job, part, task.request);
      const one = part && decision.reply.outcome === 'staged' ? { ...task, ...decision, job, part } : undefined;
      if (one) accepted.push(one);
      replies.push({ ...decision.reply, ...(one?.resumes === true && { checkpoint: await resume(query, one) }) });
    } catch (thrown) {
      if (!(thrown instanceof Fault) || !['JOB_NOT_FOUND', 'REQUEST_INVALID'].includes(thrown.code)) throw thrown;
      replies.push(thrown);
    }
  }
  const writing = accepted.filter(({ data, checkpoint }) => data.length > 0 || checkpoint !== undefined);
  if (writing.length > 0)
    await Promise.all([query(createRowInsert(writing)), query(createPartUpdate(writing)), checkRoom(query, writing)]);
  return replies;
}

const findPart = (parts: readonly FoundPart[], job: FactsRow, attempt: AttemptRef): StoredPart | undefined =>
  parts.find(
    ({ jobNo, generation, part }) =>
      jobNo === job.no && generation === attempt.generation && part.part === attempt.part,
  )?.part;

/** Returns the checkpoint of the part, and replaces the staged rows of the run by those of the checkpoint. */
async function resume(query: Query, { job, part, request }: AcceptedTask): Promise<StageReply['checkpoint']> {
  const key = listKey(job, part);
  const [row] = await query<{ checkpoint: string }>(
    sql`select checkpoint from open_parts where (job_no, generation, kind, from_item, to_item, tries) = (${key})`,
  );
  const stored = JSON.parse(row!.checkpoint) as StoredCheckpoint;
  const { attempt } = request.attempt;
  const { runId = '' } = request;
  if (stored.attempt === attempt && stored.runId === runId) return toCheckpoint(stored);
  await query(sql`delete from staged_outputs where (${runColumns}) = (${key}, ${attempt}, ${runId})`);
  await query(sql`insert into staged_outputs (${runColumns}, ${rowColumns}, data)
    select ${partColumns}, ${attempt}::int, ${runId}::text, ${rowColumns}, data from staged_outputs
    where (${runColumns}) = (${key}, ${stored.attempt}, ${stored.runId}) and to_item <= ${stored.next}`);
  return toCheckpoint(stored);
}

/**
 * Returns whether an attempt may commit. If another transaction is ending the attempt, waits for that transaction.
 * This check runs every second. It is a single statement, because an instance that freezes within a longer transaction would keep the row
 * locked.
 */
async function mayStillCommit(db: Database, { job, generation, part, attempt }: AttemptRef): Promise<boolean> {
  const name = parsePartId(part);
  if (name === undefined) return false;
  const rows = await db.query<OpenPartEntity>(
    sql`select ${openPartColumns} from jobs j join open_parts p on p.job_no = j.no and p.generation = j.generation
     where j.id = ${job} and j.generation = ${generation} and p.kind = ${encodePartKind(name.kind)}
       and p.from_item = ${name.from} and p.to_item = ${name.to} and p.tries = ${name.tries} for share of p`,
  );
  return rows.some((row) => mayCommit(fromOpenPartRow(row), attempt));
}

const toRunJson = ({ job, part, request }: AcceptedTask) => ({
  job_no: job.no,
  generation: job.generation,
  part_kind: encodePartKind(part.kind),
  part_from: part.from,
  part_to: part.to,
  part_tries: part.tries,
  attempt: request.attempt.attempt,
  run: request.runId ?? '',
});

/** Sends the bytes of all rows as one binary parameter, as a commit does. */
function createRowInsert(tasks: readonly AcceptedTask[]): Sql {
  let offset = 0;
  const heads = tasks.flatMap((task) =>
    task.request.rows.map(({ kind, bucket, from, to, seq, bytes }, at) => {
      const { compressed, data } = task.data[at]!;
      const row = { kind: encodeOutputKind(kind), bucket, from_item: from, to_item: to, seq, bytes, compressed };
      return {
        ...toRunJson(task),
        ...row,
        data_offset: (offset += data.length) - data.length,
        data_length: data.length,
      };
    }),
  );
  const allData = Buffer.concat(tasks.flatMap((task) => task.data.map(({ data }) => data)));
  return sql`insert into staged_outputs (${runColumns}, ${rowColumns}, data)
    select ${runColumns}, ${rowColumns}, substring(${allData}::bytea from data_offset + 1 for data_length) from ${toTable(heads, rowRecord)}
    on conflict (${runColumns}, kind, bucket, from_item, seq)
    do update set to_item = excluded.to_item, bytes = excluded.bytes, compressed = excluded.compressed, data = excluded.data`;
}

function createPartUpdate(tasks: readonly AcceptedTask[]): Sql {
  const rows = tasks.map(({ job, part, checkpoint }) => ({
    ...createPartKey(job, part),
    checkpoint: JSON.stringify(checkpoint),
    checkpoint_end: checkpoint?.next,
  }));
  return sql`update open_parts p
    set staged = true, checkpoint = coalesce(x.checkpoint, p.checkpoint), checkpoint_end = coalesce(x.checkpoint_end, p.checkpoint_end)
    from ${toTable(rows, `${keyRecord}, checkpoint text, checkpoint_end bigint`)}
    where ${keyMatch} and (not p.staged or x.checkpoint is not null)`;
}

/**
 * Checks that no attempt has staged too many rows.
 * @throws Fault PAYLOAD_TOO_LARGE, which rolls the transaction back.
 */
async function checkRoom(query: Query, tasks: readonly AcceptedTask[]): Promise<void> {
  const full = await query(sql`select from ${toTable(tasks.map(toRunJson), runRecord)} where ${pages.stagedRowsMax} < (
    select count(*) from staged_outputs s where (s.job_no, s.generation, s.part_kind, s.part_from, s.part_to, s.part_tries, s.attempt, s.run)
      = (x.job_no, x.generation, x.part_kind, x.part_from, x.part_to, x.part_tries, x.attempt, x.run))`);
  if (full.length > 0) throw createStagedRowsFault();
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
  writeAtCommit(sql`delete from staged_outputs where (${partColumns}) = (${key})`);
}
