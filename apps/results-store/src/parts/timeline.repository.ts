import { type ReplyOf, type RequestOf, type readTimeline, timelineLimits } from '@das/contracts';
import {
  type BinRange,
  type Cell,
  type JobTimes,
  type SlotAttempt,
  createBinnedTimeline,
  createTimeline,
  divideTime,
  findInside,
  listSlotAttempts,
  planLanes,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { decodeDurationSql, encodeEndedState, encodePartKind, partKinds } from '../database/codes.js';
import { Database, type Query } from '../database/database.service.js';
import { type Sql, inline, nowMs, sql } from '../database/sql.js';
import { requireRow } from '../jobs/job-rows.js';
import { endedPartColumns, fromOpenPartRow, fromEndedPartRow, openPartColumns } from './part-rows.js';
import type { OpenPartEntity, PartEntity } from './part.entity.js';
import type { JobEntity } from '../jobs/job.entity.js';

interface TimedJob extends Pick<JobEntity, 'no' | 'generation' | 'created_at' | 'finished_at'> {
  readonly now: number;
  /** The nodes that the request selects. */
  readonly nodes?: readonly string[] | undefined;
}

const toCode = (state: Parameters<typeof encodeEndedState>[0]): Sql => inline(encodeEndedState(state));
const committed = toCode('committed');
const failed = toCode('failed');
const cancelled = toCode('cancelled');
const replaced = toCode('replaced');
const mapCode = inline(encodePartKind('map'));

/**
 * Matches the parts that may have used a slot. The column `slot` contains the slot of the committed attempt. A cancelled part has no such
 * attempt, but its other attempts may have used a slot.
 */
const usedSlot = ({ no, generation, nodes }: TimedJob): Sql =>
  sql`job_no = ${no} and generation = ${generation} and (slot >= 0 or (state = ${cancelled} and attempts <> '[]'))
    and ${nodes === undefined ? sql`true` : sql`string_to_array(attempts, '"') && ${[...nodes]}::text[]`}`;
/** A part can have attempts on other nodes than the selected ones. */
const keepSelected = ({ nodes }: TimedJob, attempts: SlotAttempt[]): SlotAttempt[] =>
  nodes === undefined ? attempts : attempts.filter(({ node }) => nodes.includes(node));
/** The node of a part that has only one attempt. */
const onlyNode = sql`split_part(attempts, '"', 2) collate "C"`;
/**
 * Matches the parts that are read one by one, mainly parts with several attempts and cancelled parts. Their columns contain no times of
 * attempts. There are few such parts, because a part gets another attempt only if the previous one was lost or returned.
 */
const isSpecial = sql`ran_ms < 0`;
const specialMax = 100_000;
/** Matches every part. Postgres can use the primary key to find a range of items only if the statement also has a condition for `kind`. */
const anyKind = sql`kind = any(${partKinds.map(encodePartKind)})`;
const otherKinds = sql`kind = any(${partKinds.filter((kind) => kind !== 'map').map(encodePartKind)})`;
const endedAt = sql`assigned_at + ran_ms`;
/** Time at which the only attempt of a part began to use its slot, by the clock of the database. */
const beganAt = sql`assigned_at + ${decodeDurationSql('queued_ms')}`;
/** Outcome of an attempt whose commit divided its part. The file codes.ts describes the values. */
const division = sql`split_part(attempts, ',', 6)`;

/**
 * Settings for a transaction that reads many parts of one job. By default, Postgres plans each statement for a job of average size, and for
 * less memory. It would then read all parts several times, and sort them before it adds them up.
 */
const manyRowsSettingsSql = sql`select set_config('plan_cache_mode', 'force_custom_plan', true), set_config('work_mem', '256MB', true)`;

/** Reads when the attempts of a job ran, and on which slots. */
@Injectable()
export class TimelineRepository {
  constructor(private readonly db: Database) {}

  readTimeline(request: RequestOf<typeof readTimeline>): Promise<ReplyOf<typeof readTimeline>> {
    return this.db.runScan(() => this.#scanTimeline(request));
  }

  async #scanTimeline(request: RequestOf<typeof readTimeline>): Promise<ReplyOf<typeof readTimeline>> {
    const { job: id, from, to, recentMs, attemptsMax, nodes, runningNodes } = request;
    const [row] = await this.db.query<TimedJob>(
      sql`select no, generation, created_at, finished_at, ${nowMs} as now from jobs where id = ${id}`,
    );
    const job = { ...requireRow(id, row), nodes };
    const { now, created_at: startedAt, finished_at: finishedAt } = job;
    const times = { now, startedAt, ...(finishedAt === null ? {} : { endedAt: finishedAt }) };
    if (recentMs !== undefined) return readRecent(this.db.query, job, times, now - recentMs, attemptsMax);
    const [count] = await this.db.query<{ parts: number }>(
      sql`select count(*)::int as parts from (select from parts where ${usedSlot(job)} limit ${attemptsMax + 1}) as found`,
    );
    const parts = count?.parts ?? 0;
    if (parts > Math.min(attemptsMax, timelineLimits.lanesMax) || runningNodes !== undefined) {
      const binned = await this.db.runTransaction(async (query) => {
        await query(manyRowsSettingsSql);
        const lanes = planLanes(await readSlots(query, job), runningNodes);
        if (parts <= attemptsMax && lanes.wide === undefined) return undefined;
        return readBins(query, job, times, { from, to, attemptsMax }, lanes);
      });
      if (binned !== undefined) return binned;
    }
    const ended = await readEnded(this.db.query, job, sql`true`, attemptsMax);
    return createTimeline(times, [...(await readOpen(this.db.query, job)), ...ended], { from, to });
  }
}

/** Reads the slots that the job used. */
const readSlots = (query: Query, job: TimedJob) =>
  query<Pick<SlotAttempt, 'node' | 'slot'>>(
    sql`select ${onlyNode} as node, slot from parts where ${usedSlot(job)} and not ${isSpecial} group by 1, 2`,
  );

/** Reads only the attempts that ended after `since`. Unlike a complete timeline, this needs little CPU time outside of Postgres. */
async function readRecent(query: Query, job: TimedJob, times: JobTimes, since: number, max: number) {
  const ended = await readEnded(query, job, sql`(${isSpecial} or ${endedAt} >= ${Math.floor(since)})`, max);
  const attempts = [...(await readOpen(query, job)), ...ended];
  return createTimeline(
    times,
    attempts.filter(({ to }) => to > since),
  );
}

/** Returns the ended attempts of the open parts. */
async function readOpen(query: Query, job: TimedJob): Promise<SlotAttempt[]> {
  const { no, generation } = job;
  const rows = await query<OpenPartEntity>(
    sql`select ${openPartColumns} from open_parts p
      where job_no = ${no} and generation = ${generation} and attempts like '%"%,"%' limit ${specialMax}`,
  );
  return keepSelected(
    job,
    rows.flatMap((row) => listSlotAttempts(fromOpenPartRow(row), {})),
  );
}

async function readEnded(query: Query, job: TimedJob, condition: Sql, max: number) {
  const rows = await query<PartEntity>(
    sql`select ${endedPartColumns} from parts p where ${usedSlot(job)} and ${condition} limit ${max}`,
  );
  const end = { finishedAt: job.finished_at };
  return keepSelected(
    job,
    rows.flatMap((row) => listSlotAttempts(fromEndedPartRow(row), end)),
  );
}

type Period = Pick<RequestOf<typeof readTimeline>, 'from' | 'to' | 'attemptsMax'>;

async function readBins(
  query: Query,
  job: TimedJob,
  times: JobTimes,
  { from, to, attemptsMax }: Period,
  { lanes, wide, max: exceptionsMax }: ReturnType<typeof planLanes>,
) {
  const since = Math.round(from ?? times.startedAt);
  const until = Math.max(since, Math.round(to ?? times.endedAt ?? times.now));
  const range = divideTime(times, since, until, lanes);
  const { cells, special } = await readCells(query, job, range, wide !== undefined);
  const open = await readOpen(query, job);
  const inside = findInside(cells, range);
  const isComplete =
    wide === undefined &&
    (from ?? to) !== undefined &&
    inside.reduce((sum, { attempts }) => sum + attempts, 0) <= attemptsMax;
  const isException = sql`(${otherKinds} or state <> ${committed}) and (state <> ${replaced} or ${division} <> '0')`;
  const first = inside.reduce((least, cell) => Math.min(least, cell.first), Infinity);
  const last = inside.reduce((most, cell) => Math.max(most, cell.last), 0);
  // Parts end roughly in the order of their items, so the items of the period are a small range.
  const isShown = isComplete ? sql`${anyKind} and from_item between ${Math.min(first, last)} and ${last}` : isException;
  const max = isComplete ? attemptsMax : exceptionsMax;
  const isRepeated = sql`${isSpecial} and ${anyKind} and from_item = any(${special})`;
  const repeated = special.length === 0 ? [] : await readEnded(query, job, isRepeated, specialMax);
  const isInside = sql`not ${isSpecial} and ${endedAt} >= ${since} and ${beganAt} <= ${until}`;
  const shown = await readEnded(query, job, sql`${isShown} and ${isInside} order by ${endedAt} desc`, max);
  return createBinnedTimeline(times, range, cells, [...open, ...repeated], shown, { max, isComplete, wide });
}

/**
 * Sums over the attempts that ended on one slot in one period (bin) of the timeline. `first` and `last` are the lowest and the highest
 * `from_item` of their parts.
 */
interface StoredCell extends Cell {
  readonly first: number;
  readonly last: number;
}

/**
 * Reads the parts that used a slot, with the times of their attempts (ms). `at`: time from the start of the requested period to the end of
 * the attempt. `late`: time from the end of the period to the end of the attempt. `node` is null for parts that match `isSpecial`.
 */
const selectTimedParts = (job: TimedJob, { from, stepMs, count }: BinRange): Sql => sql`
  select kind, state, slot, from_item, ran_ms, start_ms, fetch_ms, busy_ms::float8,
    case when not ${isSpecial} then ${onlyNode} end as node,
    ${endedAt} - ${from}::bigint as at, ${endedAt} - ${from + count * stepMs}::bigint as late,
    ran_ms - ${decodeDurationSql('queued_ms')} as ms,
    case when state = ${replaced} then ${division} end as division,
    case when kind <> ${mapCode} or ${isSpecial} then 0 when state <> ${replaced} then (to_item - from_item)::int
      else rtrim(split_part(attempts, ',', 7), ']')::int end as items
  from parts where ${usedSlot(job)}`;

/**
 * Returns an SQL expression that adds up a value over the rows that match a condition. If the value is 0 in most rows, this is faster than
 * adding up all rows.
 */
const sumWhere = (value: Sql, condition: Sql): Sql =>
  sql`coalesce(sum(${value}) filter (where ${condition}), 0)::float8`;

/**
 * Adds up the attempts by slot and by period (bin) of the timeline. The bins have the same numbers as in `findBin` of `@das/store-core`.
 * Parts that match `isSpecial` are not in the sums. Each of them has its own row without a node. A single row with an array of these parts
 * would be slower, because Postgres would then sort all parts.
 */
const selectCells = (job: TimedJob, range: BinRange, isWide: boolean): Sql => sql`
  with cells as materialized (
    select node, ${isWide ? sql`0` : sql`slot`} as slot, case when ${isSpecial} then from_item when at < 0 then -1 - (-1 - at) / ${range.outerStepMs}::bigint
        when late < 0 then at / ${range.stepMs}::bigint when late < ms then ${range.count}::bigint
        else ${range.count}::bigint + 1 + late / ${range.outerStepMs}::bigint end as bin,
      sum(ms)::float8 as ms, greatest(0, sum(ms) - ${sumWhere(sql`late`, sql`late > 0`)}) as "shownMs", sum(busy_ms) as code,
      ${sumWhere(decodeDurationSql('start_ms'), sql`start_ms <> 0`)} as start, ${sumWhere(decodeDurationSql('fetch_ms'), sql`fetch_ms <> 0`)} as fetch,
      sum(items)::float8 as items, sum(busy_ms) - ${sumWhere(sql`busy_ms`, sql`kind <> ${mapCode}`)} as "itemsCode",
      min(from_item) as first, max(from_item) as last, count(*)::int as attempts,
      count(*) filter (where state = ${replaced} and division = '1')::int as again,
      count(*) filter (where state = ${failed} or (state = ${replaced} and division = '2'))::int as failed,
      count(*) filter (where state = ${committed} and kind <> ${mapCode})::int as step
    from (${selectTimedParts(job, range)}) as part group by 1, 2, 3)
  select * from cells where node is not null union all (select * from cells where node is null limit ${specialMax})`;

/**
 * Reads the sums of a timeline by slot and bin. `special` contains the first items of the parts that match `isSpecial`. These parts are not
 * in the sums, so the caller must read them one by one.
 */
async function readCells(query: Query, job: TimedJob, range: BinRange, isWide: boolean) {
  const rows = await query<StoredCell | (StoredCell & { readonly node: null })>(selectCells(job, range, isWide));
  return {
    cells: rows.filter(({ node }) => node !== null),
    special: rows.filter(({ node }) => node === null).map(({ first }) => first),
  };
}
