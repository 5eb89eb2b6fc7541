import type { Migration } from '../migration.js';
import { describeRelation } from './readable-schema/describe.js';

const hourMs = 3_600_000;
const insertCount = (row: 'old' | 'new', jobs: number): string =>
  `insert into job_counts (hour, owner, state, jobs) select ${row}.created_at / ${hourMs}, ${row}.owner, ${row}.state, ${jobs}
    where ${row}.finished_at is not null and not ${row}.is_sample`;

/** Creates the function of the triggers. It may exist already, because it outlives the tables, and a restore creates it too. */
export const countFunctionSql = `create or replace function count_ended_job() returns trigger language plpgsql set search_path from current as $$
    begin
      ${insertCount('old', -1)};
      ${insertCount('new', 1)};
      return null;
    end $$`;

/**
 * Keeps lists and totals fast when the database has a million jobs (ADR 15). Triggers maintain the totals, so they are also right while
 * a store of an older version ends or deletes jobs. A trigger only inserts, because jobs that update the same row would wait for each other.
 */
export const manyJobs: Migration = {
  name: 'ManyJobs_1799452800000',
  statements: [
    'create index jobs_owner on jobs (owner, created_at, id)',
    `create index jobs_unsuccessful on jobs (state, created_at, id) where state in ('failed', 'cancelled')`,
    `create table job_counts (
      seq bigint generated always as identity primary key,
      hour int not null,
      jobs int not null,
      owner text not null,
      state text not null
    ) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = false)`,
    describeRelation(
      'table job_counts',
      'The number of stored jobs that have ended, without samples. Add up the rows.',
      {
        seq: 'The order in which the rows were inserted.',
        hour: 'The hour in which the jobs were submitted (hours since 1970).',
        jobs: 'The number of jobs. It is negative for deleted jobs, until the retention merges the rows.',
        owner: 'The user who submitted the jobs.',
        state: 'The state in which the jobs have ended.',
      },
    ),
    countFunctionSql,
    `create trigger count_added after insert on jobs for each row
      when (new.finished_at is not null) execute function count_ended_job()`,
    `create trigger count_changed after update of state, finished_at on jobs for each row
      when (old.finished_at is distinct from new.finished_at or new.finished_at is not null and old.state <> new.state)
      execute function count_ended_job()`,
    `create trigger count_deleted after delete on jobs for each row
      when (old.finished_at is not null) execute function count_ended_job()`,
    `insert into job_counts (hour, owner, state, jobs) select created_at / ${hourMs}, owner, state, count(*) from jobs
      where finished_at is not null and not is_sample group by 1, 2, 3`,
  ],
};
