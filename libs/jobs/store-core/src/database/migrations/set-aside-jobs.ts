import type { Migration } from '../migration.js';
import { describeRelation } from './readable-schema/describe.js';

/** The jobs that consumer groups have set aside (ADR 33). */
export const setAsideJobs: Migration = {
  name: 'SetAsideJobs_1799712000000',
  statements: [
    `create table set_aside_jobs (
      set_aside_at bigint not null,
      is_due boolean not null,
      owner text not null,
      group_name text not null,
      job text not null,
      error text not null,
      primary key (owner, group_name, job)
    )`,
    describeRelation(
      'table set_aside_jobs',
      'The ended jobs for which the handler of a consumer group keeps failing.',
      {
        set_aside_at: 'The time at which the group first set the job aside (ms since 1970).',
        is_due: 'True if a user has asked to deliver the job again.',
        owner: 'The user.',
        group_name: 'The group, as in consumer_groups.name.',
        job: 'The ID of the job.',
        error: 'The last error of the handler.',
      },
    ),
  ],
};
