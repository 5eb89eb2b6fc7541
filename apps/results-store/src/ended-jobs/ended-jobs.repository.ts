import { type ReplyOf, type RequestOf, limits, type readEndedJobs } from '@das/contracts';
import { takeFittingJson } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Database, type Query } from '../database/database.service.js';
import { nowMs, sql } from '../database/sql.js';
import {
  type RecordRow,
  type SumsRow,
  recordColumns,
  sumsColumns,
  sumsJoin,
  toJobRecord,
  toJobSums,
} from '../jobs/job-rows.js';
import type { EndedJobEntity } from './ended-job.entity.js';
import { type Stream, formatCursor, lockAndNumber, readStream, resolveCursor } from './stream-rows.js';

type Page = ReplyOf<typeof readEndedJobs>;

/** A stream keeps a job at least for this time (ms), so that a short retention of jobs does not end the cursor of a stopped application. */
const keptMsMin = 86_400_000;
/** Maximum number of rows that one transaction deletes. */
const deletedRowsMax = 5_000;

/** Reads and shortens the streams of ended jobs. `moveJob` adds their rows. */
@Injectable()
export class EndedJobsRepository {
  constructor(private readonly db: Database) {}

  /** @throws Fault CURSOR_EXPIRED. */
  async readEndedJobs({ owner, after, limit }: RequestOf<typeof readEndedJobs>): Promise<Page> {
    // A client that waits mostly finds nothing new, which needs no transaction.
    const seen = await readStream(this.db.query, owner);
    if (!seen.hasUnnumbered && after === formatCursor(seen, seen.lastNo)) return { jobs: [], cursor: after };
    // The transaction waits for the standbys, so a failover cannot give a returned number to another job.
    return this.db.runTransaction(async (query) => {
      await lockAndNumber(query, owner);
      const stream = await readStream(query, owner);
      const afterNo = resolveCursor(stream, after);
      const jobs = takeFittingJson(await readJobs(query, stream, { owner, afterNo, limit }), limits.pageBytesMax);
      return { jobs, cursor: jobs.at(-1)?.cursor ?? formatCursor(stream, afterNo) };
    });
  }

  /**
   * Deletes the rows that are older than `keptMs`. Also numbers the rows of streams without a reader, so that their first reader need not
   * number the rows of many days. If `stop` is aborted, returns after the current transaction.
   */
  async deleteOldEnds(keptMs: number, stop?: AbortSignal): Promise<void> {
    const isOld = sql`no is not null and finished_at < (select ${nowMs} - ${Math.max(Math.round(keptMs), keptMsMin)})`;
    const owners = await this.db.query<{ owner: string }>(
      sql`select owner from ended_jobs where no is null union select owner from ended_jobs where ${isOld}`,
    );
    const deleteSome = async (query: Query, owner: string): Promise<boolean> => {
      await lockAndNumber(query, owner);
      // Only the beginning of a stream is deleted, so that it has no gaps.
      // Without the order, Postgres would search the last old row from the end of the stream, and read all newer rows.
      const cuts = await query(
        sql`with old as (select max(no) as no from (
           select no from ended_jobs where owner = ${owner} and ${isOld} order by finished_at limit ${deletedRowsMax}) as oldest),
         cut as (update ended_job_streams set deleted_no = least(old.no, deleted_no + ${deletedRowsMax}) from old
           where owner = ${owner} and old.no is not null returning deleted_no),
         gone as (delete from ended_jobs where owner = ${owner} and no <= (select deleted_no from cut))
         select from cut`,
      );
      return cuts.length > 0;
    };
    for (const { owner } of owners)
      while (stop?.aborted !== true && (await this.db.runTransaction((query) => deleteSome(query, owner))));
  }
}

async function readJobs(
  query: Query,
  stream: Stream,
  { owner, afterNo, limit }: { readonly owner: string; readonly afterNo: number; readonly limit: number },
): Promise<Page['jobs']> {
  const ends = await query<EndedJobEntity & { no: number }>(
    sql`select no, job, state, finished_at from ended_jobs where owner = ${owner} and no > ${afterNo} order by no limit ${limit}`,
  );
  const rows = await query<RecordRow & SumsRow>(
    sql`select ${recordColumns}, ${sumsColumns} from jobs j ${sumsJoin} where id = any(${ends.map(({ job }) => job)})`,
  );
  const stored = new Map(rows.map((row) => [row.id, { record: toJobRecord(row), counts: toJobSums(row) }]));
  return ends.map(({ no, job, state, finished_at: finishedAt }) => ({
    id: job,
    state,
    finishedAt,
    cursor: formatCursor(stream, no),
    stored: stored.get(job),
  }));
}
