import {
  type OpenPart,
  type PartKind,
  type Range,
  type ReplyOf,
  type RequestOf,
  limits,
  type listParts,
  type listRepeats,
  type loadParts,
  parsePartId,
} from '@das/contracts';
import { type PartId, removeDuplicates } from '@das/kernel';
import {
  type StoredPart,
  listFits,
  pages,
  takeFittingJson,
  takeFittingParts,
  toOpenPart,
  toPartView,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { type EntityManager, type EntityTarget, Not } from 'typeorm';
import { encodeEndedState, encodePartKind } from '../database/codes.js';
import { Database } from '../database/database.service.js';
import { type Sql, nowMs, sql } from '../database/sql.js';
import { readJobNodes } from '../jobs/job-node-rows.js';
import { type CountsRow, type FactsRow, createEndedCountsJoin, findJob, toFailures } from '../jobs/job-rows.js';
import { fromOpenPartRow, fromEndedPartRow, openPartColumns } from './part-rows.js';
import { OpenPartEntity, PartEntity, type PartKeyEntity } from './part.entity.js';
import { readRepeats } from './repeat-rows.js';

/** Reads the parts of a job. */
@Injectable()
export class PartsRepository {
  constructor(private readonly db: Database) {}

  /**
   * Finds the job and its open parts in one statement. This saves time when a new leader starts, because the leader loads the jobs one after
   * the other.
   */
  async loadParts(request: RequestOf<typeof loadParts>): Promise<ReplyOf<typeof loadParts>> {
    const { job: id, generation, range } = request;
    if (range !== undefined) return loadRange(this.db, request, range);
    const [rows, nodes] = await Promise.all([
      this.db.query<OpenPartEntity & { readonly now: number }>(
        sql`select ${openPartColumns}, ${nowMs} as now from open_parts p
     where job_no = (select no from jobs where id = ${id}) and generation = ${generation} and ${selectOpenPage(request)}`,
      ),
      request.after === undefined ? readJobNodes(this.db.query, id) : [],
    ]);
    if (rows.length === 0) await findJob(this.db.query, id);
    return { ...toOpenPage(rows, rows[0]?.now ?? 0), ...listFits(nodes) };
  }

  async listParts(request: RequestOf<typeof listParts>): Promise<ReplyOf<typeof listParts>> {
    const job = await findJob(this.db.query, request.job);
    const isShown = request.withDivided === true ? 'true' : { state: Not(encodeEndedState('replaced')) };
    const isListed = request.failedOnly === true ? failedParts : isShown;
    const [open, ended] = await this.db.withEntityManager(async (entities) => [
      request.failedOnly === true ? [] : await selectParts(entities, OpenPartEntity, job, request).getMany(),
      await selectParts(entities, PartEntity, job, request).andWhere(isListed).getMany(),
    ]);
    const end = { finishedAt: job.finished_at };
    // A part that was committed between the two queries is in both results. The ended part then replaces the open one.
    const found = [...open.map(fromOpenPartRow), ...ended.map(fromEndedPartRow)];
    const all = removeDuplicates(found, ({ part }) => part).sort(comparePosition);
    const views = all.slice(0, request.limit).map((part) => toPartView(part, end));
    const parts = takeFittingJson(views, limits.pageBytesMax);
    return { parts, more: parts.length < all.length, generation: job.generation };
  }

  async listRepeats(request: RequestOf<typeof listRepeats>): Promise<ReplyOf<typeof listRepeats>> {
    return { repeats: await readRepeats(this.db.query, await findJob(this.db.query, request.job), request) };
  }
}

/** Returns the sort key of a part, or a key before all parts if no ID is given. */
function toSortKey(after: PartId | undefined): number[] {
  const name = after === undefined ? undefined : parsePartId(after);
  return name ? [encodePartKind(name.kind), name.from, name.to, name.tries] : [-1, 0, 0, 0];
}

function selectOpenPage({ after }: RequestOf<typeof loadParts>): Sql {
  const [kind, from, to, tries] = toSortKey(after);
  return sql`(kind, from_item, to_item, tries) > (${kind}, ${from}, ${to}, ${tries})
    order by kind, from_item, to_item, tries limit ${pages.openPartsMax + 1}`;
}

function toOpenPage(rows: readonly OpenPartEntity[], now: number): { parts: OpenPart[]; more: boolean } {
  const parts = takeFittingParts(
    rows.map((row) => toOpenPart(fromOpenPartRow(row), now)),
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
  request: RequestOf<typeof loadParts>,
  { kind, from, to }: Range & { kind: PartKind },
) {
  const isInside = sql`kind = ${encodePartKind(kind)} and from_item >= ${from} and from_item < ${to} and to_item <= ${to}`;
  const open = sql`open_parts p where job_no = j.no and generation = j.generation and ${isInside}`;
  const [row] = await db.query<RangeRow>(
    sql`select e.committed, e.failed, e.first_failure, e.fatal, ${nowMs} as now,
       (select count(*)::int from ${open}) as open,
       (select json_agg(page) from (select ${openPartColumns} from ${open} and ${selectOpenPage(request)}) page) as parts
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
  { after, limit }: RequestOf<typeof listParts>,
) =>
  entities
    .createQueryBuilder(table, 'part')
    .where({ job_no, generation })
    .andWhere('(part.kind, part.from_item, part.to_item, part.tries) > (:...after)', { after: toSortKey(after) })
    .orderBy({ 'part.kind': 'ASC', 'part.from_item': 'ASC', 'part.to_item': 'ASC', 'part.tries': 'ASC' })
    .limit(limit + 1);

/** Matches failed parts. The state is a literal, so that Postgres can use the partial index. */
const failedParts = `part.state = ${encodeEndedState('failed')}`;

const comparePosition = (a: StoredPart, b: StoredPart): number =>
  encodePartKind(a.kind) - encodePartKind(b.kind) || a.from - b.from || a.to - b.to || a.tries - b.tries;
