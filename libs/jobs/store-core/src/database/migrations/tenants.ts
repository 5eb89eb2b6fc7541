import type { Migration } from '../migration.js';
import { describeRelation } from './readable-schema/describe.js';

const jobComments = {
  start_at: 'For a delayed job: the time before which no item starts (ms since 1970).',
  is_asleep: 'True while the start of a delayed job is so far away that the leader does not load it.',
  tenant: 'The option tenant.',
  quota_keys: 'The keys of its rows in the table quotas, which need not exist. An item can pause the first one.',
  line: 'The key of the quota of its tenant, if the jobs of that tenant start in the order of their submission.',
};

/** Adds delayed jobs, tenants and quotas. */
export const tenants: Migration = {
  name: 'Tenants_1799798400000',
  statements: [
    `alter table jobs add column start_at bigint, add column is_asleep boolean not null default false,
      add column tenant text, add column quota_keys text[], add column line text`,
    ...Object.entries(jobComments).map(([column, text]) => `comment on column jobs.${column} is '${text}'`),
    'create index jobs_awake on jobs (created_at, id) where finished_at is null and not is_asleep',
    'create index jobs_asleep on jobs (start_at) where finished_at is null and is_asleep',
    'create index jobs_tenant on jobs (tenant, created_at, id) where tenant is not null',
    `create index jobs_line on jobs (line, owner, created_at, id)
      where line is not null and finished_at is null and not is_asleep`,
    'alter table open_parts add column pauses smallint not null default 0',
    `comment on column open_parts.pauses is 'The number of its tries that have paused a quota, and so have used no retry.'`,
    `create table quotas (
      set_at bigint not null default 0,
      paused_until bigint not null default 0,
      next_start_at double precision not null default 0,
      gap_ms double precision not null default 0,
      concurrency int,
      owner text not null,
      key text not null,
      rate text,
      primary key (owner, key)
    ) with (fillfactor = 50)`,
    describeRelation(
      'table quotas',
      'The limits that jobs share. A quota has a row once it has had a limit or a pause.',
      {
        set_at: 'The creation of the job that has set the limits (ms since 1970).',
        paused_until: 'The end of its last pause (ms since 1970).',
        next_start_at: 'The first start time that is not reserved (ms since 1970).',
        gap_ms: 'The time between two starts (ms). It is 0 without a rate.',
        concurrency: 'The maximum number of running items.',
        owner: 'The user whose jobs share the quota.',
        key: 'The key from the option quotas. For a tenant, it is the first such key, a tab and the tenant.',
        rate: 'The maximum rate of starts, such as 100/s.',
      },
    ),
  ],
};
