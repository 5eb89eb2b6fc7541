import {
  type ReplyOf,
  type RequestOf,
  type cancelJob,
  type changeJob,
  createCancelFailure,
  type expireJob,
  formatJobCursor,
  type getJob,
  hasNodeStatistics,
  limits,
  type listJobs,
  parseJobCursor,
  type renewJob,
  requireReadable,
} from '@das/contracts';
import {
  createLeaseFailure,
  createNodeStatistics,
  decideCancel,
  decideChange,
  decideExpiry,
  takeFittingJson,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { nowMs, sql, toSubquery } from '../database/sql.js';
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

const withCounts = sql`select ${recordColumns}, ${countsColumns} from jobs j ${countsJoin}`;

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

  cancelJob({ job: id, ...request }: RequestOf<typeof cancelJob>): Promise<ReplyOf<typeof cancelJob>> {
    return this.db.runTransaction(async (query, writeAtCommit) => {
      const job = (await lockJobs(query, [id], 'update')).get(id);
      if (job === undefined) return { outcome: 'unknown' };
      const [before, { open }] = await Promise.all([findRecord(query, id), countParts(query, job)]);
      const { outcome, spec } = decideCancel(before, open > 0, request);
      if (spec !== undefined)
        writeAtCommit(sql`update jobs set spec = ${JSON.stringify(spec)}, is_asleep = false where no = ${job.no}`);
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
      const decided = decideChange(job, changes, now);
      if (decided.outcome !== 'changed') return { outcome: decided.outcome, job };
      const { spec, note, nextStartInMs, startAt } = decided;
      // The metrics measure the wait of a job from `touched_at`, and a pause is no wait.
      writeAtCommit(
        sql`update jobs set spec = ${JSON.stringify(spec)}, is_paused = ${spec.paused === true},
          touched_at = case when is_paused then ${nowMs} else touched_at end where no = ${no}`,
      );
      if (startAt !== undefined)
        writeAtCommit(
          sql`update jobs set start_at = ${startAt}, is_asleep = ${startAt > now + limits.wakeAheadMs} where no = ${no}`,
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
}

function selectNewest(db: Database, request: RequestOf<typeof listJobs>) {
  const { state, code, once, owner, tenant, folder, sample = false, cursor } = request;
  const jobs = db
    .createQueryBuilder()
    .select('*')
    .from(JobEntity, 'job')
    .where(sample ? 'is_sample' : 'not is_sample');
  if (state !== undefined) whereState(jobs, state);
  if (code !== undefined) jobs.andWhere({ code });
  if (tenant !== undefined) jobs.andWhere({ tenant });
  if (once !== undefined) jobs.andWhere(once ? 'job.command is not null' : 'job.command is null');
  const position = (cursor === undefined ? undefined : parseJobCursor(cursor)) ?? newestPosition;
  if (folder === undefined && tenant === undefined) return whereOlder(jobs, position, owner);
  // One index finds the jobs of a folder, and another finds the jobs of a tenant.
  if (folder !== undefined) jobs.andWhere({ folder_digest: toFolderDigest(folder) });
  if (owner !== undefined) jobs.andWhere({ owner });
  return whereOlder(jobs, position, undefined);
}
