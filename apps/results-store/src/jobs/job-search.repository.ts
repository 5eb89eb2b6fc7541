import {
  type ReplyOf,
  type RequestOf,
  type StoredRow,
  formatJobCursor,
  type listJobRows,
  parseJobCursor,
  rowLimits,
  type summarizeJobs,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import { toShownCounts } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import type { ObjectLiteral, SelectQueryBuilder } from 'typeorm';
import { encodeEndedState, encodeOutputKind } from '../database/codes.js';
import { Database } from '../database/database.service.js';
import { type Sql, empty, inline, nowMs, raw, sql, toSubquery } from '../database/sql.js';
import { type SumsRow, sumsColumns, sumsJoin, toColumnText, toJobSums } from './job-rows.js';
import { JobEntity } from './job.entity.js';
import { type Position, getNewestFirst, whereOlder, whereState } from './newest-jobs.js';

/**
 * Number of jobs that one statement searches. After each statement, the search stops if it has taken too long or has searched too many
 * jobs.
 */
const chunkJobs = 10_000;
/**
 * Maximum number of output rows whose sizes are added up for one job. If the job has more, the list shows that its result is larger than
 * this sum.
 */
const sizedOutputsMax = 100;
/** Maximum number of rows of `job_counts` that one round merges, so that the statement stays short after a mass deletion. */
const mergedRowsMax = 100_000;
const hourMs = 3_600_000;
const endedStates = ['succeeded', 'failed', 'cancelled'] as const;

type JobColumn =
  | 'id'
  | 'name'
  | 'state'
  | 'sealed'
  | 'is_paused'
  | 'items'
  | 'rejected'
  | 'failure'
  | 'tenant'
  | 'start_at';

interface Row extends SumsRow, Pick<JobEntity, JobColumn | 'created_at' | 'finished_at'> {
  readonly result_bytes: number;
  readonly result_rows: number;
}
const foundColumns =
  'no, id, owner, name, state, generation, sealed, is_paused, items, cut, rejected, reduces, gathers, failure, created_at, finished_at, tenant, start_at';

type Builder = SelectQueryBuilder<ObjectLiteral>;
type Request = RequestOf<typeof listJobRows>;
type Filter = ReturnType<typeof toFilter>;

/** Searches and counts jobs for the dashboard. */
@Injectable()
export class JobSearchRepository {
  constructor(private readonly db: Database) {}

  /** Lists jobs, newest first. Searches the jobs in chunks, until it has enough rows or reaches a limit of {@link rowLimits}. */
  async listJobRows(request: RequestOf<typeof listJobRows>): Promise<ReplyOf<typeof listJobRows>> {
    const { limit } = request;
    const began = await readClock(this.db);
    if (request.lastEnded === true) return { rows: (await findLastEnded(this.db, limit)).map(toRow), now: began };
    if (request.retryOf !== undefined) return { rows: (await findRetries(this.db, request)).map(toRow), now: began };
    const filter = toFilter(request);
    const rows: Row[] = [];
    let position: Position | undefined = findStart(request);
    let isStopped = false;
    for (let searched = chunkJobs; position && !isStopped; searched += chunkJobs) {
      const jobs = selectMatching(this.db, position, filter);
      rows.push(
        ...(await this.db.query<Row>(selectRows(jobs, limit + 1 - rows.length, sql`j.created_at desc, j.id desc`))),
      );
      if (rows.length > limit) break;
      position = await findChunkEnd(this.db, position, filter);
      isStopped =
        position !== undefined &&
        (searched >= rowLimits.searchedJobsMax || (await readClock(this.db)) - began >= rowLimits.searchMsMax);
    }
    const last = rows.length > limit ? toPosition(rows[limit - 1]) : position;
    return {
      rows: rows.slice(0, limit).map(toRow),
      ...(last && { next: formatJobCursor(last.createdAt, last.job as JobId) }),
      ...(isStopped && last && { searchedBack: last.createdAt }),
      now: began,
    };
  }

  /** Counts the jobs by state, and by the hour of their creation. Only the few open jobs are read, because ended ones have totals. */
  async summarizeJobs({ hours, owner }: RequestOf<typeof summarizeJobs>): Promise<ReplyOf<typeof summarizeJobs>> {
    const isOwn = owner === undefined ? empty : sql`where owner = ${owner}`;
    const rows = await this.db.query<Counts & { hour: number; now: number }>(
      sql`select hour, ${nowMs} as now, ${sumOf('open')}, ${sumOf('succeeded')}, ${sumOf('failed')}, ${sumOf('cancelled')} from (
        select hour, owner, state, jobs from job_counts
        union all select (created_at / ${inline(hourMs)})::int, owner, 'open', 1 from jobs where finished_at is null and not is_sample
      ) as counts ${isOwn} group by hour having sum(jobs) > 0`,
    );
    const sum = (key: keyof Counts): number => rows.reduce((all, row) => all + row[key], 0);
    const byHour = new Map(rows.map((row) => [row.hour, row]));
    const [{ now } = { now: 0 }] = rows;
    const first = Math.floor(now / hourMs) - hours + 1;
    return {
      open: sum('open'),
      succeeded: sum('succeeded'),
      failed: sum('failed'),
      cancelled: sum('cancelled'),
      hours: rows.length === 0 ? [] : Array.from({ length: hours }, (_, i) => toHour(first + i, byHour.get(first + i))),
    };
  }

  /** Replaces the rows of `job_counts` that belong together by their sum. Stores that do this at the same time take different rows. */
  async mergeCounts(): Promise<void> {
    await this.db.query(sql`with merged as (
        delete from job_counts where seq = any(array(
          select seq from job_counts where seq = any(array(
            select unnest(array_agg(seq)) from job_counts group by hour, owner, state having count(*) > 1
            limit ${inline(mergedRowsMax)}))
          for update skip locked))
        returning hour, owner, state, jobs)
      insert into job_counts (hour, owner, state, jobs)
      select hour, owner, state, sum(jobs) from merged group by hour, owner, state having sum(jobs) <> 0`);
  }
}

const sumOf = (state: keyof Counts): Sql => raw(`coalesce(sum(jobs) filter (where state = '${state}'), 0) as ${state}`);

const selectJobs = (db: Database): Builder =>
  db.createQueryBuilder().select(foundColumns).from(JobEntity, 'job').where('not is_sample');

/** Selects the jobs to search, starting after `position`. The few open jobs have an index of their own. */
function selectOlder(db: Database, position: Position, { ended, owner, tenant, running, waiting }: Filter): Builder {
  const jobs = whereOlder(selectJobs(db), position, tenant === undefined ? owner : undefined);
  if (tenant !== undefined)
    jobs.andWhere('tenant = :tenant and owner = coalesce(:owner, owner)', { tenant, owner: owner ?? null });
  const [state, ...others] = ended;
  if (state === undefined) return jobs.andWhere('finished_at is null');
  return others.length > 0 || running || waiting ? jobs : whereState(jobs, state);
}

const isInGroups = `(state = any(:ended)
  or finished_at is null
    and case when id = any(:runningJobs) or state = 'running' and not sealed then :running::boolean else :waiting::boolean end)`;
/** Failures are stored as JSON, so they are compared with the search text as it appears in JSON. */
const hasText = `(strpos(lower(name), :plain) > 0 or strpos(lower(id), :plain) > 0 or strpos(lower(tenant), :plain) > 0
  or strpos(lower(failure), :escaped) > 0 or exists (
  select from (
    select failure from parts where job_no = c.no and generation = c.generation and state = ${encodeEndedState('failed')}
    order by from_item limit ${rowLimits.searchedFailuresMax}
  ) as p where strpos(lower(p.failure), :escaped) > 0))`;

/** Selects the jobs of one chunk that match the filter. */
function selectMatching(db: Database, position: Position, filter: Filter): Builder {
  const chunk = selectOlder(db, position, filter).limit(chunkJobs);
  const jobs = db.createQueryBuilder().select('*').from(`(${chunk.getQuery()})`, 'c').where(isInGroups);
  if (filter.plain !== '') jobs.andWhere(hasText);
  return jobs.setParameters({ ...filter, ...chunk.getParameters() }).orderBy(getNewestFirst(filter.owner));
}

const gather = inline(encodeOutputKind('gather'));
const map = inline(encodeOutputKind('map'));
const main = inline(encodeOutputKind('main'));
/** Adds the counts of the items and the size of the result to the first `count` jobs. */
const selectRows = (jobs: Builder, count: number, order: Sql): Sql => sql`
  select j.id, j.name, j.state, j.sealed, j.is_paused, j.items, j.cut, j.rejected, j.failure, j.created_at, j.finished_at,
    j.tenant, j.start_at, ${sumsColumns}, r.*
  from (${toSubquery(jobs)} limit ${count}) as j ${sumsJoin}
  cross join lateral (select coalesce(sum(bytes), 0)::bigint as result_bytes, count(*)::int as result_rows from (
    select bytes from outputs o where j.state = 'succeeded' and o.job_no = j.no and o.generation = j.generation and o.bucket = 0
      and o.kind = any(case when j.gathers or j.reduces then array[${gather}] else array[${map}, ${main}] end)
    limit ${inline(sizedOutputsMax + 1)}) as o) as r
  order by ${order}`;

function findLastEnded(db: Database, count: number): Promise<Row[]> {
  const jobs = selectJobs(db).andWhere('finished_at is not null').orderBy('finished_at', 'DESC');
  return db.query<Row>(selectRows(jobs, count, sql`j.finished_at desc`));
}

/** `input_of` has an index, but names the first job of a chain of resubmissions. Only the spec names the direct predecessor. */
function findRetries(db: Database, { retryOf, owner, limit }: Request): Promise<Row[]> {
  const jobs = selectJobs(db)
    .andWhere('input_of = (select coalesce(b.input_of, b.no) from jobs b where b.id = :retryOf)', { retryOf })
    .andWhere('strpos(spec, :field) > 0', { field: `"of":${JSON.stringify(retryOf)}` })
    .orderBy('no', 'DESC');
  if (owner !== undefined) jobs.andWhere('owner = :owner', { owner });
  return db.query<Row>(selectRows(jobs, limit, sql`j.no desc`));
}

async function readClock(db: Database): Promise<number> {
  const [clock] = await db.query<{ now: number }>(sql`select ${nowMs} as now`);
  return clock?.now ?? 0;
}

function toFilter({ groups, running: runningJobs, search = '', owner, tenant }: Request) {
  const isWanted = (group: (typeof groups)[number]): boolean => groups.length === 0 || groups.includes(group);
  const ended = endedStates.filter(isWanted);
  const text = {
    plain: toColumnText(search.toLowerCase()),
    escaped: JSON.stringify(search.toLowerCase()).slice(1, -1),
  };
  return { ended, owner, tenant, running: isWanted('running'), waiting: isWanted('waiting'), runningJobs, ...text };
}

/**
 * Returns the position after which the list starts. If `job` is empty in this position, the list starts with the newest job that is older
 * than `createdAt`.
 */
function findStart({ cursor, before = Number.MAX_SAFE_INTEGER }: Request): Position {
  const position = cursor === undefined ? undefined : parseJobCursor(cursor);
  return position && position.createdAt < before ? position : { createdAt: before, job: '' };
}

const toPosition = (row: Row | undefined): Position | undefined => row && { createdAt: row.created_at, job: row.id };

/** Returns the position of the last job of a chunk, or undefined if no older jobs exist. */
async function findChunkEnd(db: Database, start: Position, filter: Filter): Promise<Position | undefined> {
  const last = selectOlder(db, start, filter)
    .select('created_at, id')
    .offset(chunkJobs - 1)
    .limit(1);
  return toPosition((await db.query<Row>(toSubquery(last)))[0]);
}

function toRow(row: Row): StoredRow {
  const { committed, failed } = toShownCounts(toJobSums(row), row.rejected);
  const { id: job, name, state, sealed, items } = row;
  return {
    job,
    name,
    state,
    sealed,
    items,
    committed,
    failed,
    createdAt: row.created_at,
    ...(row.tenant !== null && { tenant: row.tenant }),
    ...(row.start_at !== null && { startAt: row.start_at }),
    ...(row.is_paused && { paused: true }),
    ...(row.finished_at !== null && { finishedAt: row.finished_at }),
    ...(row.failure !== null && { failure: toShortFailure(row.failure) }),
    ...(state === 'succeeded' && { result: { bytes: row.result_bytes, complete: row.result_rows <= sizedOutputsMax } }),
  };
}

function toShortFailure(text: string): NonNullable<StoredRow['failure']> {
  const { code, message, item, annotations } = JSON.parse(text) as NonNullable<StoredRow['failure']>;
  return { code, message: message.slice(0, rowLimits.summaryChars), item, annotations };
}

type Counts = Omit<ReplyOf<typeof summarizeJobs>, 'hours'>;

const toHour = (hour: number, counts: Counts | undefined) => ({
  at: hour * hourMs,
  succeeded: counts?.succeeded ?? 0,
  failed: counts?.failed ?? 0,
  cancelled: counts?.cancelled ?? 0,
});
