import type { Migration } from '../migration.js';

/** Lets a job with `keep: false` keep its log without its items and results. */
export const logOnlyJobs: Migration = {
  name: 'LogOnlyJobs_1799193600000',
  statements: [
    'alter table jobs add column has_only_log boolean not null default false',
    `comment on column jobs.has_only_log is
      'True if the job has the option keep: false and stays because of its log. Its items and results are deleted.'`,
  ],
};
