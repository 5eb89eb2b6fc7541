import type { Migration } from '../migration.js';

/** Lets a set-aside job become due by itself. The jobs that are already set aside are due at once. */
export const redeliveries: Migration = {
  name: 'Redeliveries_1799982000000',
  statements: [
    'alter table set_aside_jobs add column due_at bigint not null default 0',
    `comment on column set_aside_jobs.due_at is 'The time at which the group delivers the job again by itself (ms since 1970).'`,
    'create index set_aside_jobs_job on set_aside_jobs (job)',
  ],
};
