import { type ReplyOf, type RequestOf, limits, type loadJobs, type wakeJobs } from '@das/contracts';
import { pages, takeFittingJson } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { type Sql, empty, inline, nowMs, sql } from '../database/sql.js';
import {
  type CountsRow,
  type RecordRow,
  countsColumns,
  countsJoin,
  recordColumns,
  toJobCounts,
  toJobRecord,
} from './job-rows.js';
import { type QuotasRow, followsColumn, quotasColumn, toLeaderFields } from './quota-rows.js';
import { hideIfTooNew } from './unreadable-job.js';

type Page = ReplyOf<typeof loadJobs>;
type Row = RecordRow & CountsRow & QuotasRow;

const selectJobs = (more: Sql = empty): Sql =>
  sql`select ${recordColumns}, ${countsColumns}, ${quotasColumn} ${more} from jobs j ${countsJoin}`;

const withFollows = sql`, ${followsColumn}`;
/** A job without items can have started its only step. */
const andUrgent = sql`and (cut > 0 or items = 0 or state <> 'running'
  or created_at > (select ${nowMs} - ${inline(limits.urgentJobsMs)}))`;

/** Reads the jobs that the leader must know. */
@Injectable()
export class LeaderJobsRepository {
  constructor(private readonly db: Database) {}

  async loadJobs({ after, job, isUrgent = false, newOptions }: RequestOf<typeof loadJobs>): Promise<Page> {
    if (job !== undefined)
      return toPage(await this.db.query<Row>(sql`${selectJobs(withFollows)} where id = ${job}`), newOptions);
    const isLater = after ? sql`and (created_at, id) > (select created_at, id from jobs where id = ${after})` : empty;
    const rows = await this.db.query<Row>(
      sql`${selectJobs(isUrgent ? withFollows : empty)} where finished_at is null and not is_asleep and state <> 'submitted'
        ${isLater} ${isUrgent ? andUrgent : empty}         order by created_at, id limit ${pages.jobsMax + 1}`,
    );
    return toPage(rows, newOptions);
  }

  async wakeJobs({ newOptions }: RequestOf<typeof wakeJobs>): Promise<Page> {
    const isDue = sql`finished_at is null and is_asleep and start_at <= (select ${nowMs} + ${inline(limits.wakeAheadMs)})`;
    const rows = await this.db.query<Row>(
      sql`${selectJobs()} where ${isDue} order by start_at, no limit ${pages.jobsMax + 1}`,
    );
    const page = toPage(rows, newOptions);
    const nos = rows.slice(0, page.jobs.length).map(({ no }) => no);
    if (nos.length > 0)
      await this.db.query(sql`update jobs set is_asleep = false
        where no in (select no from jobs where no = any(${nos}) and ${isDue} order by no for no key update)`);
    return page;
  }
}

function toPage(rows: readonly Row[], newOptions: readonly string[] | undefined): Page {
  const views = rows.slice(0, pages.jobsMax).map((row) => ({
    record: { ...hideIfTooNew(toJobRecord(row), row, newOptions), ...toLeaderFields(row, row.now) },
    counts: toJobCounts(row),
  }));
  const jobs = takeFittingJson(views, limits.pageBytesMax);
  return { jobs, more: jobs.length < rows.length };
}
