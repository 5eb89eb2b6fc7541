import type { Migration } from '../migration.js';
import { describeRelation } from './readable-schema/describe.js';

/** The positions and leases of the consumer groups (ADR 33). */
export const consumerGroups: Migration = {
  name: 'ConsumerGroups_1799280000000',
  statements: [
    `create table consumer_groups (
      handled_no bigint not null,
      used_at bigint not null,
      owner text not null,
      name text not null,
      filter text not null,
      holder text,
      primary key (owner, name)
    ) with (fillfactor = 50)`,
    describeRelation('table consumer_groups', 'The positions that applications have in the streams of ended jobs.', {
      handled_no: 'The last job that the group has handled or skipped, as its number in ended_jobs.no.',
      used_at: 'The time of the last use (ms since 1970). The lease is free 15 seconds later.',
      owner: 'The user.',
      name: 'The name of the group.',
      filter: 'The name of the jobs that the last holder of the lease handles, as JSON. The text null means all jobs.',
      holder: 'The token of the last holder of the lease. Null if the lease was released.',
    }),
  ],
};
