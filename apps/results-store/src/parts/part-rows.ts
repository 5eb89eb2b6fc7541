import { type AttemptRef, type Failure, type Pin, parsePartId } from '@das/contracts';
import type { NodeId, PartId } from '@das/kernel';
import { type StoredAttempt, type StoredPart, createPart } from '@das/store-core';
import {
  decodeCode,
  decodeDuration,
  encodeDuration,
  encodeEndedState,
  encodePartKind,
  endedPartStates,
  formatAttempts,
  parseAttempts,
  partKinds,
  ranMsMax,
} from '../database/codes.js';
import type { Query } from '../database/database.service.js';
import { type Sql, sql, toTable } from '../database/sql.js';
import type { OpenPartEntity, PartEntity, PartKeyEntity } from './part.entity.js';
import type { FactsRow } from '../jobs/job-rows.js';

/** The primary key of a part's row. */
export interface PartKey {
  readonly job_no: number;
  readonly generation: number;
  readonly kind: number;
  readonly from_item: number;
  readonly to_item: number;
  readonly tries: number;
}
export const keyRecord =
  'job_no int, generation smallint, kind smallint, from_item bigint, to_item bigint, tries smallint';
const nameMatch = sql`p.generation = x.generation and p.kind = x.kind and p.from_item = x.from_item and p.to_item = x.to_item and p.tries = x.tries`;
export const keyMatch = sql`p.job_no = x.job_no and ${nameMatch}`;
const keyColumns = sql`p.job_no, p.generation, p.kind, p.from_item, p.to_item, p.tries`;

/** The columns of {@link OpenPartEntity}, for a statement that calls the table `p`. */
export const openPartColumns = sql`${keyColumns}, p.attempts, p.staged, p.avoid, p.not_before, p.pauses, p.returns, p.needs_memory,
  p.runs_alone, p.had_speculative_attempt, p.repeat, p.pin, p.last_remote_use, p.checkpoint_end`;
/** The columns of {@link PartEntity}, for a statement that calls the table `p`. */
export const endedPartColumns = sql`${keyColumns}, p.attempts, p.state, p.busy_ms, p.fatal, p.failure,
  p.slot, p.queued_ms, p.start_ms, p.fetch_ms, p.assigned_at, p.ran_ms`;

/** Returns the key of a part, or undefined if the ID is not valid. */
export function toPartKey(jobNo: number, generation: number, part: PartId): PartKey | undefined {
  const name = parsePartId(part);
  return name && createPartKey({ no: jobNo, generation }, name);
}
type JobKey = Pick<FactsRow, 'no' | 'generation'>;
type PartName = Pick<StoredPart, 'kind' | 'from' | 'to' | 'tries'>;

export const createPartKey = ({ no, generation }: JobKey, { kind, from, to, tries }: PartName): PartKey => ({
  job_no: no,
  generation,
  kind: encodePartKind(kind),
  from_item: from,
  to_item: to,
  tries,
});

/** A part with its job and generation. */
export interface FoundPart {
  readonly jobNo: number;
  readonly generation: number;
  readonly part: StoredPart;
  /** True if output was staged before the commit. */
  readonly staged: boolean;
}

export function fromOpenPartRow(row: OpenPartEntity): StoredPart {
  const attempts = parseAttempts(row.attempts);
  const state = attempts.some((a) => a.state === 'live') ? 'assigned' : 'pending';
  return {
    ...toBarePart(row),
    state,
    attempts,
    notBefore: row.not_before,
    pauses: row.pauses,
    returns: row.returns,
    needsMemory: row.needs_memory,
    runsAlone: row.runs_alone,
    hadSpeculativeAttempt: row.had_speculative_attempt,
    repeat: row.repeat || undefined,
    pin: row.pin === '' ? undefined : (JSON.parse(row.pin) as Pin),
    remoteUse: row.last_remote_use || undefined,
    checkpointEnd: row.checkpoint_end ?? undefined,
    ...(row.avoid !== '' && { avoid: row.avoid as NodeId }),
  };
}

export function fromEndedPartRow(row: PartEntity): StoredPart {
  const stored = row.failure === '' ? undefined : (JSON.parse(row.failure) as Failure | Failure[]);
  const failure = Array.isArray(stored) ? { failures: stored } : stored && { failure: stored };
  const state = decodeCode(endedPartStates, row.state);
  const fatal = row.fatal ? { fatal: true } : {};
  const { slot, queued_ms, start_ms, fetch_ms, busy_ms: busyMs } = row;
  const timing =
    slot < 0
      ? {}
      : { timing: { slot, phases: [...[queued_ms, start_ms, fetch_ms].map(decodeDuration), Math.round(busyMs)] } };
  return { ...toBarePart(row), state, attempts: readAttempts(row), busyMs, ...timing, ...failure, ...fatal };
}

function readAttempts({ attempts, assigned_at: startedAt, ran_ms: ran }: PartEntity): StoredAttempt[] {
  const stored = parseAttempts(attempts);
  return ran < 0 ? stored : stored.map((only) => ({ ...only, startedAt, endedAt: startedAt + ran }));
}

const toBarePart = (row: PartKeyEntity): StoredPart =>
  createPart(decodeCode(partKinds, row.kind), row.from_item, row.to_item, row.tries);

const toFoundPart = (row: PartKeyEntity, part: StoredPart, staged: boolean): FoundPart => ({
  jobNo: row.job_no,
  generation: row.generation,
  part,
  staged,
});

/** Locks open parts in a fixed order, which prevents deadlocks. Omits parts that are not open. */
export async function lockOpenParts(query: Query, keys: readonly PartKey[]): Promise<FoundPart[]> {
  const rows =
    await query<OpenPartEntity>(sql`select ${openPartColumns} from ${toTable(keys, keyRecord)} join open_parts p on ${keyMatch}
    order by ${keyColumns} for update of p`);
  return rows.map((row) => toFoundPart(row, fromOpenPartRow(row), row.staged));
}

/**
 * Like {@link lockOpenParts}, but finds the jobs by ID instead of their number. So the caller can send this statement together with the one
 * that locks the jobs.
 */
export async function lockPartsOfAttempts(query: Query, attempts: readonly AttemptRef[]): Promise<FoundPart[]> {
  const names = attempts.flatMap(({ job, generation, part }) => {
    const key = toPartKey(0, generation, part);
    return key ? [{ ...key, job_id: job }] : [];
  });
  const rows =
    await query<OpenPartEntity>(sql`select ${openPartColumns} from ${toTable(names, `${keyRecord}, job_id text`)} join jobs n on n.id = x.job_id
    join open_parts p on p.job_no = n.no and ${nameMatch} order by ${keyColumns} for update of p`);
  return rows.map((row) => toFoundPart(row, fromOpenPartRow(row), row.staged));
}

/** Returns open parts without locking them. Other transactions can still change these parts, unless the caller has locked the job. */
export async function findOpenParts(query: Query, keys: readonly PartKey[]): Promise<FoundPart[]> {
  const rows = await query<OpenPartEntity>(
    sql`select ${openPartColumns} from ${toTable(keys, keyRecord)} join open_parts p on ${keyMatch}`,
  );
  return rows.map((row) => toFoundPart(row, fromOpenPartRow(row), row.staged));
}

/** Returns ended parts. They never change. */
export async function findEndedParts(query: Query, keys: readonly PartKey[]): Promise<FoundPart[]> {
  if (keys.length === 0) return [];
  const rows = await query<PartEntity>(
    sql`select ${endedPartColumns} from ${toTable(keys, keyRecord)} join parts p on ${keyMatch}`,
  );
  return rows.map((row) => toFoundPart(row, fromEndedPartRow(row), false));
}

/** Returns the part to which an attempt belongs, or undefined if the part is not open. */
export async function findPartOfAttempt(
  query: Query,
  jobNo: number,
  attempt: AttemptRef,
): Promise<StoredPart | undefined> {
  const key = toPartKey(jobNo, attempt.generation, attempt.part);
  return key && (await findOpenParts(query, [key]))[0]?.part;
}

/** Converts an open part to the JSON argument of {@link createOpenInsert} and {@link createOpenUpdate}. */
export const toOpenPartJson = (job: JobKey, part: StoredPart) => ({
  ...createPartKey(job, part),
  attempts: formatAttempts(part.attempts),
  avoid: part.avoid ?? '',
  not_before: part.notBefore ?? 0,
  pauses: part.pauses ?? 0,
  returns: part.returns ?? 0,
  needs_memory: part.needsMemory ?? false,
  runs_alone: part.runsAlone ?? false,
  had_speculative_attempt: part.hadSpeculativeAttempt ?? false,
  repeat: part.repeat ?? '',
  pin: JSON.stringify(part.pin) ?? '',
  last_remote_use: part.remoteUse ?? '',
});
export const toEndedPartJson = (job: JobKey, part: StoredPart) => ({
  ...createPartKey(job, part),
  state: encodeEndedState(part.state),
  busy_ms: part.busyMs ?? 0,
  fatal: part.fatal ?? false,
  failure: JSON.stringify(part.failure ?? part.failures) ?? '',
  ...toTimingJson(part.timing),
  ...toAttemptsJson(part.attempts),
});

function toTimingJson(timing: StoredPart['timing']) {
  const [queued = 0, start = 0, fetch = 0] = timing?.phases ?? [];
  return {
    slot: timing?.slot ?? -1,
    queued_ms: encodeDuration(queued),
    start_ms: encodeDuration(start),
    fetch_ms: encodeDuration(fetch),
  };
}

/**
 * If a part has only one attempt, and it was committed, columns contain its times. The text then contains zeros, which need less space. The
 * text contains the times if the columns cannot: if the attempt ran for more than 24 days, or if the clock of the database went back.
 */
function toAttemptsJson(attempts: readonly StoredAttempt[]) {
  const [only, second] = attempts;
  const { startedAt = 0, endedAt = startedAt } = only ?? {};
  const ran = endedAt - startedAt;
  if (only?.state !== 'committed' || second !== undefined || ran < 0 || ran > ranMsMax)
    return { attempts: formatAttempts(attempts), assigned_at: 0, ran_ms: -1 };
  return { attempts: formatAttempts([{ ...only, startedAt: 0, endedAt: 0 }]), assigned_at: startedAt, ran_ms: ran };
}

type OpenRows = readonly ReturnType<typeof toOpenPartJson>[];
const openRecord = `${keyRecord}, attempts text, avoid text, not_before bigint, pauses smallint, returns int, needs_memory boolean,
  runs_alone boolean, had_speculative_attempt boolean, repeat text, pin text, last_remote_use text`;
const endedRecord = `${keyRecord}, attempts text, state smallint, busy_ms real, fatal boolean, failure text,
  slot smallint, queued_ms smallint, start_ms smallint, fetch_ms smallint, assigned_at bigint, ran_ms int`;
const openInsertColumns = sql`job_no, generation, kind, from_item, to_item, tries, attempts, avoid, not_before, pauses, returns, needs_memory,
  runs_alone, had_speculative_attempt, repeat, pin, last_remote_use`;
const endedInsertColumns = sql`job_no, generation, kind, from_item, to_item, tries, attempts, state, busy_ms, fatal, failure,
  slot, queued_ms, start_ms, fetch_ms, assigned_at, ran_ms`;

/* The following statements write parts. They also work as common table expressions. */

export const createOpenInsert = (rows: OpenRows): Sql => sql`
  insert into open_parts (${openInsertColumns})
  select ${openInsertColumns} from ${toTable(rows, openRecord)} on conflict do nothing`;

export const createOpenUpdate = (rows: OpenRows): Sql =>
  sql`update open_parts p set attempts = x.attempts, returns = x.returns, had_speculative_attempt = x.had_speculative_attempt, repeat = x.repeat, pin = x.pin, last_remote_use = x.last_remote_use
    from ${toTable(rows, openRecord)} where ${keyMatch}`;

export const createOpenDelete = (keys: readonly PartKey[]): Sql =>
  sql`delete from open_parts p using ${toTable(keys, keyRecord)} where ${keyMatch}`;

export const createEndedInsert = (rows: readonly ReturnType<typeof toEndedPartJson>[]): Sql => sql`
  insert into parts (${endedInsertColumns})
  select ${endedInsertColumns} from ${toTable(rows, endedRecord)}`;
