import { type StoredRow, formatJobCursor, parseJobCursor, rowLimits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { Database } from '../../database/database.js';
import { encodeEndedState, encodeOutputKind } from '../../tables/codes.js';
import { type SumsRow, nowMs, sumsColumns, sumsJoin, toColumnText, toJobSums } from '../../tables/job-rows.js';
import type { StoreOperation, StoreRequest } from '../operation.js';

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
const hourMs = 3_600_000;

interface Row extends SumsRow {
  readonly id: JobId;
  readonly name: string;
  readonly state: StoredRow['state'];
  readonly sealed: boolean;
  readonly items: number;
  readonly failure: string | null;
  readonly created_at: number;
  readonly finished_at: number | null;
  readonly result_bytes: number;
  readonly result_rows: number;
}
const foundColumns =
  'no, id, name, state, generation, sealed, items, cut, reduces, gathers, failure, created_at, finished_at';
interface Position {
  readonly createdAt: number;
  readonly job: string;
}

/**
 * Returns the statement that finds the jobs for a list. $1 and $2: the position after which the list starts. $3: search text in lower case.
 * $4: wanted final states. $5 and $6: whether running and waiting jobs are wanted. $7: IDs of the running jobs. $8: maximum number of jobs.
 * $9: the search text as it appears in JSON. The inner query limits how many jobs are searched.
 */
const findSql = (scope: Scope): string => `
  select * from (
    select ${foundColumns}
    from jobs where (created_at, id) < ($1::bigint, $2::text) ${scopes[scope]} order by created_at desc, id desc limit ${chunkJobs}
  ) as c
  where (state = any($4::text[]) or finished_at is null and case when id = any($7::text[]) then $5::boolean else $6::boolean end)
    and ($3 = '' or strpos(lower(name), $3) > 0 or strpos(lower(id), $3) > 0 or strpos(lower(failure), $9) > 0 or exists (
      select from (
        select failure from parts where job_no = c.no and generation = c.generation and state <> 0 and state = ${encodeEndedState('failed')}
        order by from_item limit ${rowLimits.searchedFailuresMax}
      ) as p where strpos(lower(p.failure), $9) > 0))
  order by created_at desc, id desc limit $8`;

/** Conditions that select the jobs to search. The few open jobs have an index of their own. */
const scopes = { all: 'and not is_sample', open: 'and not is_sample and finished_at is null' } as const;
type Scope = keyof typeof scopes;

const gather = encodeOutputKind('gather');
const [map, main] = [encodeOutputKind('map'), encodeOutputKind('main')];
const createRowsSql = (foundSql: string, order: string): string => `
  select j.id, j.name, j.state, j.sealed, j.items, j.cut, j.failure, j.created_at, j.finished_at, ${sumsColumns}, r.*
  from (${foundSql}) as j ${sumsJoin}
  cross join lateral (select coalesce(sum(bytes), 0)::bigint as result_bytes, count(*)::int as result_rows from (
    select bytes from outputs o where j.state = 'succeeded' and o.job_no = j.no and o.generation = j.generation and o.bucket = 0
      and o.kind = any(case when j.gathers or j.reduces then array[${gather}] else array[${map}, ${main}] end)
    limit ${sizedOutputsMax + 1}) as o) as r
  order by ${order}`;

/** Finds the jobs that ended last. $1: the number of jobs. */
const lastEndedSql = createRowsSql(
  `select ${foundColumns} from jobs where finished_at is not null and not is_sample order by finished_at desc limit $1`,
  'j.finished_at desc',
);

/** Lists jobs, newest first. Searches the jobs in chunks, until it has enough rows or reaches a limit of {@link rowLimits}. */
export const listJobRows: StoreOperation<'listJobRows'> = async (db, request) => {
  const { limit, search = '' } = request;
  const began = await readClock(db);
  if (request.lastEnded === true)
    return { rows: (await db.query<Row>(lastEndedSql, [limit], 'list-ended-rows')).map(toRow), now: began };
  const filter = toFilter(request);
  const scope = filter.ended.length === 0 ? 'open' : 'all';
  const sql = createRowsSql(findSql(scope), 'j.created_at desc, j.id desc');
  const rows: Row[] = [];
  let position: Position | undefined = findStart(request);
  let isStopped = false;
  for (let searched = chunkJobs; position && !isStopped; searched += chunkJobs) {
    const { ended, running, waiting } = filter;
    const wanted = [
      toColumnText(search.toLowerCase()),
      ended,
      running,
      waiting,
      request.running,
      limit + 1 - rows.length,
      JSON.stringify(search.toLowerCase()).slice(1, -1),
    ];
    rows.push(...(await db.query<Row>(sql, [position.createdAt, position.job, ...wanted], `list-rows-${scope}`)));
    if (rows.length > limit) break;
    position = await findChunkEnd(db, position, scope);
    isStopped =
      position !== undefined &&
      (searched >= rowLimits.searchedJobsMax || (await readClock(db)) - began >= rowLimits.searchMsMax);
  }
  const last = rows.length > limit ? toPosition(rows[limit - 1]) : position;
  return {
    rows: rows.slice(0, limit).map(toRow),
    ...(last && { next: formatJobCursor(last.createdAt, last.job as JobId) }),
    ...(isStopped && last && { searchedBack: last.createdAt }),
    now: began,
  };
};

async function readClock(db: Database): Promise<number> {
  const [clock] = await db.query<{ now: number }>(`select ${nowMs} as now`, [], 'read-clock');
  return clock?.now ?? 0;
}

function toFilter({ groups }: StoreRequest<'listJobRows'>) {
  const isWanted = (group: (typeof groups)[number]): boolean => groups.length === 0 || groups.includes(group);
  const ended = (['succeeded', 'failed', 'cancelled'] as const).filter(isWanted);
  return { ended, running: isWanted('running'), waiting: isWanted('waiting') };
}

/**
 * Returns the position after which the list starts. If `job` is empty in this position, the list starts with the newest job that is older
 * than `createdAt`.
 */
function findStart({ cursor, before = Number.MAX_SAFE_INTEGER }: StoreRequest<'listJobRows'>): Position {
  const position = cursor === undefined ? undefined : parseJobCursor(cursor);
  return position && position.createdAt < before ? position : { createdAt: before, job: '' };
}

const toPosition = (row: Row | undefined): Position | undefined => row && { createdAt: row.created_at, job: row.id };

/** Returns the position of the last job of a chunk, or undefined if no older jobs exist. */
async function findChunkEnd(db: Database, { createdAt, job }: Position, scope: Scope): Promise<Position | undefined> {
  const [row] = await db.query<{ created_at: number; id: string }>(
    `select created_at, id from jobs where (created_at, id) < ($1::bigint, $2::text) ${scopes[scope]}
     order by created_at desc, id desc offset ${chunkJobs - 1} limit 1`,
    [createdAt, job],
    `find-chunk-end-${scope}`,
  );
  return row && { createdAt: row.created_at, job: row.id };
}

function toRow(row: Row): StoredRow {
  const { committed, failed } = toJobSums(row);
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
    ...(row.finished_at !== null && { finishedAt: row.finished_at }),
    ...(row.failure !== null && { failure: toShortFailure(row.failure) }),
    ...(state === 'succeeded' && { result: { bytes: row.result_bytes, complete: row.result_rows <= sizedOutputsMax } }),
  };
}

function toShortFailure(text: string): NonNullable<StoredRow['failure']> {
  const { code, message, item } = JSON.parse(text) as NonNullable<StoredRow['failure']>;
  return { code, message: message.slice(0, rowLimits.summaryChars), ...(item !== undefined && { item }) };
}

interface Counts {
  readonly open: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly cancelled: number;
}

/** Counts the jobs by state, and by the hour of their creation. */
export const summarizeJobs: StoreOperation<'summarizeJobs'> = async (db, { hours }) => {
  const count = (state: string): string => `count(*) filter (where state = '${state}')::int as ${state}`;
  const rows = await db.query<Counts & { hour: number; now: number }>(
    `select created_at / ${hourMs} as hour, ${nowMs} as now, count(*) filter (where finished_at is null)::int as open,
       ${count('succeeded')}, ${count('failed')}, ${count('cancelled')} from jobs where not is_sample group by 1`,
    [],
    'summarize-jobs',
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
};

const toHour = (hour: number, counts: Counts | undefined) => ({
  at: hour * hourMs,
  succeeded: counts?.succeeded ?? 0,
  failed: counts?.failed ?? 0,
  cancelled: counts?.cancelled ?? 0,
});
