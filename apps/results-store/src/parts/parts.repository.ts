import {
  type OpenPart,
  type PartKind,
  type Range,
  formatJobCursor,
  hasNodeStatistics,
  limits,
  parseJobCursor,
  parsePartId,
} from '@das/contracts';
import {
  type StoredPart,
  takeFittingJson,
  takeFittingParts,
  toOpenPart,
  pages,
  toPartView,
  listFits,
  createNodeStatistics,
} from '@das/store-core';
import type { PartId } from '@das/kernel';
import { type EntityManager, type EntityTarget, Not } from 'typeorm';
import { encodePartKind, encodeEndedState } from '../database/codes.js';
import type { Database } from '../database/database.service.js';
import { JobEntity, OpenPartEntity, PartEntity, type PartKeyEntity } from '../entities.js';
import { type Sql, empty, nowMs, sql, toSubquery } from '../database/sql.js';
import {
  type CountsRow,
  type FactsRow,
  type RecordRow,
  type SumsRow,
  countsColumns,
  countsJoin,
  createEndedCountsJoin,
  toFailures,
  toJobCounts,
  findJob,
  recordColumns,
  toJobRecord,
  sumsColumns,
  sumsJoin,
  toJobSums,
  toFolderDigest,
} from '../jobs/job-rows.js';
import { hideIfTooNew } from '../jobs/unreadable-job.js';
import { readJobNodes } from '../jobs/job-node-rows.js';
import type { StoreOperation, StoreRequest } from '../operations/operation.js';
import { openPart, toEndedPart } from './part-rows.js';

const withCounts = sql`select ${recordColumns}, ${countsColumns} from jobs j ${countsJoin}`;
const toView = (row: RecordRow & CountsRow) => ({ record: toJobRecord(row), counts: toJobCounts(row) });

export const loadJobs: StoreOperation<'loadJobs'> = async (db, { after, job, newOptions }) => {
  const toLeaderView = (row: RecordRow & CountsRow) => {
    const { record, counts } = toView(row);
    return { record: hideIfTooNew(record, row, newOptions), counts };
  };
  if (job !== undefined) {
    const only = await db.query<RecordRow & CountsRow>(sql`${withCounts} where id = ${job}`);
    return { jobs: only.map(toLeaderView), more: false };
  }
  const isLater = after ? sql`and (created_at, id) > (select created_at, id from jobs where id = ${after})` : empty;
  const rows = await db.query<RecordRow & CountsRow>(
    sql`${withCounts} where finished_at is null and state <> 'submitted' ${isLater} order by created_at, id limit ${pages.jobsMax + 1}`,
  );
  const jobs = takeFittingJson(rows.slice(0, pages.jobsMax).map(toLeaderView), limits.pageBytesMax);
  return { jobs, more: jobs.length < rows.length };
};

export const getJob: StoreOperation<'getJob'> = async (db, { job, withNodeStatistics }) => {
  const [row] = await db.query<RecordRow & CountsRow>(sql`${withCounts} where id = ${job}`);
  if (row === undefined) return {};
  const view = { job: toJobRecord(row), counts: toJobCounts(row) };
  if (withNodeStatistics !== true || !hasNodeStatistics(view.job.spec)) return view;
  return { ...view, nodeStatistics: createNodeStatistics(view.job, await readJobNodes(db.query, row.id)) };
};

/** Lists jobs, newest first. */
export const listJobs: StoreOperation<'listJobs'> = async (db, request) => {
  const rows = await db.query<RecordRow & SumsRow>(sql`
    select ${recordColumns}, ${sumsColumns} from (${toSubquery(selectNewest(db, request))} limit ${request.limit + 1}) as j
    ${sumsJoin} order by created_at desc, id desc`);
  const views = rows.slice(0, request.limit).map((row) => ({ record: toJobRecord(row), counts: toJobSums(row) }));
  const page = takeFittingJson(views, limits.pageBytesMax);
  const last = page.length < rows.length ? page.at(-1)?.record : undefined;
  return {
    jobs: page.map(({ record }) => record),
    counts: page.map(({ counts }) => counts),
    ...(last && { next: formatJobCursor(last.createdAt, last.spec.job) }),
  };
};

function selectNewest(db: Database, request: StoreRequest<'listJobs'>) {
  const { state, code, once, owner, folder, sample = false, cursor } = request;
  const jobs = db.createQueryBuilder().select('*').from(JobEntity, 'job').where({ is_sample: sample });
  if (state !== undefined) jobs.andWhere({ state });
  if (owner !== undefined) jobs.andWhere({ owner });
  if (folder !== undefined) jobs.andWhere({ folder_digest: toFolderDigest(folder) });
  if (code !== undefined) jobs.andWhere({ code });
  if (once !== undefined) jobs.andWhere(once ? 'job.command is not null' : 'job.command is null');
  if (cursor !== undefined) jobs.andWhere('(job.created_at, job.id) < (:createdAt, :job)', parseJobCursor(cursor));
  return jobs.orderBy({ created_at: 'DESC', id: 'DESC' });
}

/** Returns the sort key of a part, or a key before all parts if no ID is given. */
function toSortKey(after: PartId | undefined): number[] {
  const name = after === undefined ? undefined : parsePartId(after);
  return name ? [encodePartKind(name.kind), name.from, name.to, name.tries] : [-1, 0, 0, 0];
}

/**
 * Finds the job and its open parts in one statement. This saves time when a new leader starts, because the leader loads the jobs one after
 * the other.
 */
export const loadParts: StoreOperation<'loadParts'> = async (db, request) => {
  const { job: id, generation, range } = request;
  if (range !== undefined) return loadRange(db, request, range);
  const [rows, nodes] = await Promise.all([
    db.query<OpenPartEntity & { readonly now: number }>(
      sql`select *, ${nowMs} as now from open_parts where job_no = (select no from jobs where id = ${id}) and generation = ${generation}
     and ${selectOpenPage(request)}`,
    ),
    request.after === undefined ? readJobNodes(db.query, id) : [],
  ]);
  if (rows.length === 0) await findJob(db.query, id);
  return { ...toOpenPage(rows, rows[0]?.now ?? 0), ...listFits(nodes) };
};

function selectOpenPage({ after }: StoreRequest<'loadParts'>): Sql {
  const [kind, from, to, tries] = toSortKey(after);
  return sql`(kind, from_item, to_item, tries) > (${kind}, ${from}, ${to}, ${tries})
    order by kind, from_item, to_item, tries limit ${pages.openPartsMax + 1}`;
}

function toOpenPage(rows: readonly OpenPartEntity[], now: number): { parts: OpenPart[]; more: boolean } {
  const parts = takeFittingParts(
    rows.map((row) => toOpenPart(openPart(row), now)),
    limits.pageBytesMax,
  );
  return { parts, more: parts.length < rows.length };
}

interface RangeRow extends Pick<CountsRow, 'open' | 'failed' | 'first_failure' | 'fatal'> {
  readonly committed: number;
  readonly parts: OpenPartEntity[] | null;
  readonly now: number;
}

/** Reads the parts and the counts in one statement. So each item of the range is either open or counted, even during a commit. */
async function loadRange(
  db: Database,
  request: StoreRequest<'loadParts'>,
  { kind, from, to }: Range & { kind: PartKind },
) {
  const isInside = sql`kind = ${encodePartKind(kind)} and from_item >= ${from} and from_item < ${to} and to_item <= ${to}`;
  const open = sql`open_parts where job_no = j.no and generation = j.generation and ${isInside}`;
  const [row] = await db.query<RangeRow>(
    sql`select e.*, ${nowMs} as now, (select count(*)::int from ${open}) as open,
       (select json_agg(p) from (select * from ${open} and ${selectOpenPage(request)}) p) as parts
     from jobs j ${createEndedCountsJoin(isInside)} where j.id = ${request.job} and j.generation = ${request.generation}`,
  );
  if (row === undefined) await findJob(db.query, request.job);
  const counts = row && { committed: row.committed, failed: row.failed, open: row.open, ...toFailures(row) };
  return { ...toOpenPage(row?.parts ?? [], row?.now ?? 0), ...(counts && { counts }) };
}

/** Selects a page of open or ended parts in the order of their keys. */
const selectParts = <Part extends PartKeyEntity>(
  entities: EntityManager,
  table: EntityTarget<Part>,
  { no: job_no, generation }: FactsRow,
  { after, limit }: StoreRequest<'listParts'>,
) =>
  entities
    .createQueryBuilder(table, 'part')
    .where({ job_no, generation })
    .andWhere('(part.kind, part.from_item, part.to_item, part.tries) > (:...after)', { after: toSortKey(after) })
    .orderBy({ 'part.kind': 'ASC', 'part.from_item': 'ASC', 'part.to_item': 'ASC', 'part.tries': 'ASC' })
    .limit(limit + 1);

/** Matches failed parts. The state is a literal, so that Postgres can use the partial index. */
const failedParts = `part.state = ${encodeEndedState('failed')}`;

export const listParts: StoreOperation<'listParts'> = async (db, request) => {
  const job = await findJob(db.query, request.job);
  const isShown = request.withDivided === true ? 'true' : { state: Not(encodeEndedState('replaced')) };
  const isListed = request.failedOnly === true ? failedParts : isShown;
  const [open, ended] = await db.useEntities(async (entities) => [
    request.failedOnly === true ? [] : await selectParts(entities, OpenPartEntity, job, request).getMany(),
    await selectParts(entities, PartEntity, job, request).andWhere(isListed).getMany(),
  ]);
  const end = { finishedAt: job.finished_at };
  const all = removeDuplicates([...open.map(openPart), ...ended.map(toEndedPart)]).sort(comparePosition);
  const views = all.slice(0, request.limit).map((part) => toPartView(part, end));
  const parts = takeFittingJson(views, limits.pageBytesMax);
  return { parts, more: parts.length < all.length, generation: job.generation };
};

/**
 * Removes duplicates. A part that was committed between the two queries is in both results. In this case, the ended part replaces the open
 * one.
 */
const removeDuplicates = (parts: readonly StoredPart[]): StoredPart[] => [
  ...new Map(parts.map((part) => [part.part, part])).values(),
];

const comparePosition = (a: StoredPart, b: StoredPart): number =>
  encodePartKind(a.kind) - encodePartKind(b.kind) || a.from - b.from || a.to - b.to || a.tries - b.tries;
