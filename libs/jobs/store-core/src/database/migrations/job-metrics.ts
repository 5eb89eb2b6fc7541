import type { Migration } from '../migration.js';
import { describeRelation } from './readable-schema/describe.js';

/** The counters behind the metrics of jobs (ADR 22). The migration also drops an index that no statement has used. */
export const jobMetrics: Migration = {
  name: 'JobMetrics_1799366400000',
  statements: [
    `create table metric_increments (
      seq bigint generated always as identity primary key,
      happened_at bigint not null,
      amount bigint not null,
      duration_ms bigint,
      owner text not null,
      name text not null,
      counter text not null
    ) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = false)`,
    describeRelation('table metric_increments', 'Recent events, until a store adds them to metric_totals.', {
      seq: 'The order in which the rows were inserted.',
      happened_at: 'The time of the event (ms since 1970).',
      amount: 'The number of jobs, items or calls.',
      duration_ms: 'For an ended job: the time since its submission (ms). Otherwise null.',
      owner: 'The user who submitted the job.',
      name: 'The name of the job.',
      counter: 'The counter that increases, such as succeeded, failedItems or completedCalls.',
    }),
    `create table metric_totals (
      owner text not null,
      name text not null,
      totals json not null,
      primary key (owner, name)
    ) with (fillfactor = 50)`,
    describeRelation('table metric_totals', 'The counters for each user and name of a job. They outlive the jobs.', {
      owner: 'The user, or (other) for all users beyond the limit.',
      name: 'The name of the jobs, or (other) for all names beyond the limit.',
      totals: 'The counters, the histogram of the durations and the time of the last use, as JSON.',
    }),
    `comment on column jobs.touched_at is 'The last time at which the client sent input, renewed the lease of the job, or changed it during a pause (ms since 1970).'`,
    'drop index submission_keys_created',
  ],
};
