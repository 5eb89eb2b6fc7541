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

/** The primary key of a part's row. The names of the fields are short, because the statements below receive many keys as JSON. */
export interface PartKey {
  readonly j: number;
  readonly g: number;
  readonly k: number;
  readonly f: number;
  readonly t: number;
  readonly r: number;
}
const keyRecord = 'j int, g smallint, k smallint, f bigint, t bigint, r smallint';
const nameMatch = sql`p.generation = x.g and p.kind = x.k and p.from_item = x.f and p.to_item = x.t and p.tries = x.r`;
const keyMatch = sql`p.job_no = x.j and ${nameMatch}`;
const keyOrder = sql`p.job_no, p.generation, p.kind, p.from_item, p.to_item, p.tries`;

/** Returns the key of a part, or undefined if the ID is not valid. */
export function toPartKey(jobNo: number, generation: number, part: PartId): PartKey | undefined {
  const name = parsePartId(part);
  return name && { j: jobNo, g: generation, k: encodePartKind(name.kind), f: name.from, t: name.to, r: name.tries };
}
export const createPartKey = (jobNo: number, generation: number, { kind, from, to, tries }: StoredPart): PartKey => ({
  j: jobNo,
  g: generation,
  k: encodePartKind(kind),
  f: from,
  t: to,
  r: tries,
});

/** A part with its job and generation. */
export interface FoundPart {
  readonly jobNo: number;
  readonly generation: number;
  readonly part: StoredPart;
  /** True if output was staged before the commit. */
  readonly staged: boolean;
}

export function openPart(row: OpenPartEntity): StoredPart {
  const attempts = parseAttempts(row.attempts);
  const state = attempts.some((a) => a.state === 'live') ? 'assigned' : 'pending';
  const { not_before: notBefore, returns, needs_memory: needsMemory, had_second: hadSecond } = row;
  const pin = row.pin === '' ? undefined : (JSON.parse(row.pin) as Pin);
  const kept = { notBefore, returns, needsMemory, hadSecond, pin, copy: row.last_copy || undefined };
  return { ...toBarePart(row), state, attempts, ...kept, ...(row.avoid !== '' && { avoid: row.avoid as NodeId }) };
}

export function toEndedPart(row: PartEntity): StoredPart {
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
    await query<OpenPartEntity>(sql`select p.* from ${toTable(keys, keyRecord)} join open_parts p on ${keyMatch}
    order by ${keyOrder} for update of p`);
  return rows.map((row) => toFoundPart(row, openPart(row), row.staged));
}

/**
 * Like {@link lockOpenParts}, but finds the jobs by ID instead of their number. So the caller can send this statement together with the one
 * that locks the jobs.
 */
export async function lockPartsOfAttempts(query: Query, attempts: readonly AttemptRef[]): Promise<FoundPart[]> {
  const names = attempts.flatMap(({ job, generation, part }) => {
    const key = toPartKey(0, generation, part);
    return key ? [{ ...key, i: job }] : [];
  });
  const rows =
    await query<OpenPartEntity>(sql`select p.* from ${toTable(names, `${keyRecord}, i text`)} join jobs n on n.id = x.i
    join open_parts p on p.job_no = n.no and ${nameMatch} order by ${keyOrder} for update of p`);
  return rows.map((row) => toFoundPart(row, openPart(row), row.staged));
}

/** Returns open parts without locking them. Other transactions can still change these parts, unless the caller has locked the job. */
export async function findOpenParts(query: Query, keys: readonly PartKey[]): Promise<FoundPart[]> {
  const rows = await query<OpenPartEntity>(
    sql`select p.* from ${toTable(keys, keyRecord)} join open_parts p on ${keyMatch}`,
  );
  return rows.map((row) => toFoundPart(row, openPart(row), row.staged));
}

/** Returns ended parts. They never change. */
export async function findEndedParts(query: Query, keys: readonly PartKey[]): Promise<FoundPart[]> {
  if (keys.length === 0) return [];
  const rows = await query<PartEntity>(sql`select p.* from ${toTable(keys, keyRecord)} join parts p on ${keyMatch}`);
  return rows.map((row) => toFoundPart(row, toEndedPart(row), false));
}

/** Returns the part to which an attempt belongs, or undefined if the part is not open. */
export async function openPartOfAttempt(
  query: Query,
  jobNo: number,
  attempt: AttemptRef,
): Promise<StoredPart | undefined> {
  const key = toPartKey(jobNo, attempt.generation, attempt.part);
  return key && (await findOpenParts(query, [key]))[0]?.part;
}

/** Converts an open part to the JSON argument of {@link createOpenInsert} and {@link createOpenUpdate}. */
export const openJson = (key: PartKey, part: StoredPart) => ({
  ...key,
  a: formatAttempts(part.attempts),
  v: part.avoid ?? '',
  n: part.notBefore ?? 0,
  u: part.returns ?? 0,
  m: part.needsMemory ?? false,
  s: part.hadSecond ?? false,
  p: JSON.stringify(part.pin) ?? '',
  c: part.copy ?? '',
});
export const toEndedPartJson = (key: PartKey, part: StoredPart) => ({
  ...key,
  s: encodeEndedState(part.state),
  b: part.busyMs ?? 0,
  z: part.fatal ?? false,
  w: JSON.stringify(part.failure ?? part.failures) ?? '',
  ...toTimingJson(part.timing),
  ...toAttemptsJson(part.attempts),
});

function toTimingJson(timing: StoredPart['timing']) {
  const [queued = 0, start = 0, fetch = 0] = timing?.phases ?? [];
  return { l: timing?.slot ?? -1, q: encodeDuration(queued), i: encodeDuration(start), h: encodeDuration(fetch) };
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
    return { a: formatAttempts(attempts), n: 0, d: -1 };
  return { a: formatAttempts([{ ...only, startedAt: 0, endedAt: 0 }]), n: startedAt, d: ran };
}

type OpenRows = readonly ReturnType<typeof openJson>[];
const openRecord = `${keyRecord}, a text, v text, n bigint, u int, m boolean, s boolean, p text, c text`;
const endedRecord = `${keyRecord}, a text, s smallint, b real, z boolean, w text, l smallint, q smallint, i smallint, h smallint, n bigint, d int`;

/* The following statements write parts. They also work as common table expressions. */

export const createOpenInsert = (rows: OpenRows): Sql => sql`
  insert into open_parts (job_no, generation, kind, from_item, to_item, tries, attempts, avoid, not_before, returns, needs_memory, had_second, pin, last_copy)
  select j, g, k, f, t, r, a, v, n, u, m, s, p, c from ${toTable(rows, openRecord)} on conflict do nothing`;

export const createOpenUpdate = (rows: OpenRows): Sql =>
  sql`update open_parts p set attempts = x.a, returns = x.u, had_second = x.s, pin = x.p, last_copy = x.c
    from ${toTable(rows, openRecord)} where ${keyMatch}`;

export const createOpenDelete = (keys: readonly PartKey[]): Sql =>
  sql`delete from open_parts p using ${toTable(keys, keyRecord)} where ${keyMatch}`;

export const createEndedInsert = (rows: readonly ReturnType<typeof toEndedPartJson>[]): Sql => sql`
  insert into parts (job_no, generation, kind, from_item, to_item, tries, attempts, state, busy_ms, fatal, failure,
    slot, queued_ms, start_ms, fetch_ms, assigned_at, ran_ms)
  select j, g, k, f, t, r, a, s, b, z, w, l, q, i, h, n, d from ${toTable(rows, endedRecord)}`;
