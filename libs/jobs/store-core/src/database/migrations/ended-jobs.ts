import type { Migration } from '../migration.js';

/** The stream of each user's ended jobs (ADR 33). A row gets its number `no` only after its transaction has committed. */
export const endedJobs: Migration = {
  name: 'EndedJobs_1798934400000',
  statements: [
    `create table ended_jobs (
      seq bigint generated always as identity primary key,
      no bigint,
      finished_at bigint not null,
      owner text not null,
      job text not null,
      state text not null
    ) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000)`,
    `create index ended_jobs_unnumbered on ended_jobs (owner) where no is null`,
    `create unique index ended_jobs_no on ended_jobs (owner, no) where no is not null`,
    `create index ended_jobs_finished on ended_jobs (finished_at) where no is not null`,
    `create table ended_job_streams (
      owner text primary key,
      deleted_no bigint not null,
      last_no bigint not null
    ) with (fillfactor = 50)`,
  ],
};

/**
 * SQL that adds the rows of `jobs` in the table expression `ended` to the streams of their owners. An open job with `keep: false` is the
 * session of a pool or a map, whose client reads the results itself.
 */
export const endedJobsInsertSql = `insert into ended_jobs (finished_at, owner, job, state)
  select finished_at, owner, id, state from ended where finished_at is not null and (is_kept or open_input is null)`;
