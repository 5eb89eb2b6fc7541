import {
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  calculateStartGapMs,
  type cancelJob,
  type changeJob,
  createCancelFailure,
  type expireJob,
  formatJobCursor,
  type getJob,
  hasNodeStatistics,
  limits,
  type listJobs,
  type loadJobs,
  parseJobCursor,
  type renewJob,
  requireReadable,
  type reserveStarts,
} from '@das/contracts';
import {
  createLeaseFailure,
  createNodeStatistics,
  decideCancel,
  decideChange,
  decideExpiry,
  pages,
  takeFittingJson,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { empty, nowMs, sql, toSubquery } from '../database/sql.js';
import { createEventInsert } from '../events/event-rows.js';
import { countRejected } from '../metrics/increment-rows.js';
import { readJobNodes } from './job-node-rows.js';
import {
  type CountsRow,
  type FactsRow,
  type RecordRow,
  type SumsRow,
  countsColumns,
  countsJoin,
  findRecord,
  lockJob,
  lockJobs,
  recordColumns,
  requireRow,
  sumsColumns,
  sumsJoin,
  toFolderDigest,
  toJobCounts,
  toJobRecord,
  toJobSums,
} from './job-rows.js';
import { JobEntity } from './job.entity.js';
import { countParts, moveJobs, seal } from './move-job.js';
import { newestPosition, whereOlder, whereState } from './newest-jobs.js';
import { hideIfTooNew } from './unreadable-job.js';

const withCounts = sql`select ${recordColumns}, ${countsColumns} from jobs j ${countsJoin}`;
const toView = (row: RecordRow & CountsRow) => ({ record: toJobRecord(row), counts: toJobCounts(row) });

/** Reads jobs, and changes their state and their options. */
@Injectable()
export class JobsRepository {
  constructor(private readonly db: Database) {}

  async getJob({ job, withNodeStatistics }: RequestOf<typeof getJob>): Promise<ReplyOf<typeof getJob>> {
    const [row] = await this.db.query<RecordRow & CountsRow>(sql`${withCounts} where id = ${job}`);
    if (row === undefined) return {};
    const view = { job: toJobRecord(row), counts: toJobCounts(row) };
    if (withNodeStatistics !== true || !hasNodeStatistics(view.job.spec)) return view;
    return { ...view, nodeStatistics: createNodeStatistics(view.job, await readJobNodes(this.db.query, row.id)) };
  }

  /** Lists jobs, newest first. */
  async listJobs(request: RequestOf<typeof listJobs>): Promise<ReplyOf<typeof listJobs>> {
    const rows = await this.db.query<RecordRow & SumsRow>(sql`
    select ${recordColumns}, ${sumsColumns} from (${toSubquery(selectNewest(this.db, request))} limit ${request.limit + 1}) as j
    ${sumsJoin} order by created_at desc, id desc`);
    const views = rows.slice(0, request.limit).map((row) => ({ record: toJobRecord(row), counts: toJobSums(row) }));
    const page = takeFittingJson(views, limits.pageBytesMax);
    const last = page.length < rows.length ? page.at(-1)?.record : undefined;
    return {
      jobs: page.map(({ record }) => record),
      counts: page.map(({ counts }) => counts),
      ...(last && { next: formatJobCursor(last.createdAt, last.spec.job) }),
    };
  }

  async loadJobs({ after, job, newOptions }: RequestOf<typeof loadJobs>): Promise<ReplyOf<typeof loadJobs>> {
    const toLeaderView = (row: RecordRow & CountsRow) => {
      const { record, counts } = toView(row);
      return { record: hideIfTooNew(record, row, newOptions), counts };
    };
    if (job !== undefined) {
      const only = await this.db.query<RecordRow & CountsRow>(sql`${withCounts} where id = ${job}`);
      return { jobs: only.map(toLeaderView), more: false };
    }
    const isLater = after ? sql`and (created_at, id) > (select created_at, id from jobs where id = ${after})` : empty;
    const rows = await this.db.query<RecordRow & CountsRow>(
      sql`${withCounts} where finished_at is null and state <> 'submitted' ${isLater} order by created_at, id limit ${pages.jobsMax + 1}`,
    );
    const jobs = takeFittingJson(rows.slice(0, pages.jobsMax).map(toLeaderView), limits.pageBytesMax);
    return { jobs, more: jobs.length < rows.length };
  }

  cancelJob({ job: id, ...request }: RequestOf<typeof cancelJob>): Promise<ReplyOf<typeof cancelJob>> {
    return this.db.runTransaction(async (query, writeAtCommit) => {
      const job = (await lockJobs(query, [id], 'update')).get(id);
      if (job === undefined) return { outcome: 'unknown' };
      const [before, { open }] = await Promise.all([findRecord(query, id), countParts(query, job)]);
      const { outcome, spec } = decideCancel(before, open > 0, request);
      if (spec !== undefined) writeAtCommit(sql`update jobs set spec = ${JSON.stringify(spec)} where no = ${job.no}`);
      if (outcome === 'cancelled') moveJobs(writeAtCommit, [job], 'cancelled', createCancelFailure(request.reason));
      const record = await findRecord(query, id);
      return { outcome, ...(record && { job: record }) };
    });
  }

  /** The lock excludes other changes and the end of the job, but does not block commits. */
  changeJob({ job: id, changes }: RequestOf<typeof changeJob>): Promise<ReplyOf<typeof changeJob>> {
    return this.db.runTransaction(async (query, writeAtCommit) => {
      const { no, now } = await lockJob(query, id, 'no key update');
      const job = requireReadable(requireRow(id, await findRecord(query, id)));
      const decided = decideChange(job, changes);
      if (decided.outcome !== 'changed') return { outcome: decided.outcome, job };
      const { spec, note, nextStartInMs } = decided;
      // The metrics measure the wait of a job from `touched_at`, and a pause is no wait.
      writeAtCommit(
        sql`update jobs set spec = ${JSON.stringify(spec)}, is_paused = ${spec.paused === true},
          touched_at = case when is_paused then ${nowMs} else touched_at end where no = ${no}`,
      );
      if (nextStartInMs !== undefined)
        writeAtCommit(
          sql`update jobs set next_start_at = least(next_start_at, ${now + nextStartInMs}::double precision),
          rate_revision = rate_revision + 1 where no = ${no}`,
        );
      writeAtCommit(createEventInsert([{ event: 'note', job: id, at: now, message: note }]));
      return { outcome: 'changed', job: requireRow(id, await findRecord(query, id)) };
    });
  }

  async renewJob({ job, rejected = 0 }: RequestOf<typeof renewJob>): Promise<ReplyOf<typeof renewJob>> {
    const [row] = await this.db.query<Pick<FactsRow, 'state' | 'sealed' | 'items'>>(
      sql`with before as (select no, rejected as known from jobs where id = ${job} for no key update),
        renewed as (update jobs set touched_at = ${nowMs}, rejected = greatest(rejected, ${rejected})
          from before where jobs.no = before.no
          returning state, sealed, items, owner, name, open_input, is_kept, is_sample, rejected, known),
        counted as (${countRejected})
      select state, sealed, items from renewed`,
    );
    return requireRow(job, row);
  }

  expireJob(request: RequestOf<typeof expireJob>): Promise<ReplyOf<typeof expireJob>> {
    return this.db.runTransaction(async (query, writeAtCommit) => {
      const job = await lockJob(query, request.job, 'update');
      const outcome = decideExpiry(job, job.now);
      if (outcome === 'sealed') await seal(query, job);
      if (outcome === 'cancelled' && job.openInput)
        moveJobs(writeAtCommit, [job], 'cancelled', createLeaseFailure(job.openInput));
      return { outcome };
    });
  }

  /** One statement moves the next start time of the job, so the lock on its row is short. This lock does not block commits. */
  async reserveStarts(request: RequestOf<typeof reserveStarts>): Promise<ReplyOf<typeof reserveStarts>> {
    const { job, count, leadMs } = request;
    const [found] = await this.db.query<{ spec: string; rateRevision: number }>(
      sql`select spec, rate_revision as "rateRevision" from jobs where id = ${job}`,
    );
    const { spec, rateRevision } = requireRow(job, found);
    const { rate } = (JSON.parse(spec) as JobSpec).options;
    const gapMs = rate === undefined ? 0 : calculateStartGapMs(rate);
    const spanMs = sql`${count * gapMs}::double precision`;
    const [row] = await this.db.query<{ firstAt: number; now: number }>(
      sql`update jobs set next_start_at = greatest(next_start_at, ${nowMs} + ${leadMs}) + ${spanMs}
      where id = ${job} and rate_revision = ${rateRevision}
      returning next_start_at - ${spanMs} as "firstAt", ${nowMs} as now`,
    );
    // No row matches if the rate has changed between the two statements.
    return row === undefined ? this.reserveStarts(request) : { ...row, gapMs, rateRevision };
  }
}

function selectNewest(db: Database, request: RequestOf<typeof listJobs>) {
  const { state, code, once, owner, folder, sample = false, cursor } = request;
  const jobs = db
    .createQueryBuilder()
    .select('*')
    .from(JobEntity, 'job')
    .where(sample ? 'is_sample' : 'not is_sample');
  if (state !== undefined) whereState(jobs, state);
  if (code !== undefined) jobs.andWhere({ code });
  if (once !== undefined) jobs.andWhere(once ? 'job.command is not null' : 'job.command is null');
  const position = (cursor === undefined ? undefined : parseJobCursor(cursor)) ?? newestPosition;
  if (folder === undefined) return whereOlder(jobs, position, owner);
  // The jobs of a folder have an index of their own.
  jobs.andWhere({ folder_digest: toFolderDigest(folder), ...(owner !== undefined && { owner }) });
  return whereOlder(jobs, position, undefined);
}
