import { now } from '../../current-time.js';

/** Jobs, and the idempotency keys of their submissions. */
export const jobTables = [
  // Some columns repeat fields of `spec`. Statements cannot read them there, because Postgres cannot decode JSON that contains `\u0000`.
  `create table jobs (
    no integer generated always as identity primary key,
    id text not null,
    state text not null,
    generation integer not null default 1,
    sealed boolean not null,
    items bigint not null,
    cut bigint not null default 0,
    retries integer not null,
    reduces boolean not null,
    code text not null,
    spec text not null,
    failure text,
    created_at bigint not null default ${now},
    touched_at bigint not null default ${now},
    finished_at bigint,
    ran_landlock boolean not null default false,
    ran_none boolean not null default false,
    gathers boolean not null default false,
    command json,
    name text not null default '',
    input_of integer,
    results_of integer[],
    kept bigint not null default 0,
    next_start_at double precision not null default 0,
    rate_revision integer not null default 0,
    is_sample boolean not null default false,
    is_paused boolean not null default false,
    open_input json,
    added_at bigint not null default ${now},
    is_kept boolean not null default true,
    owner text not null default 'admin',
    rejected bigint not null default 0,
    retry_delay_ms integer,
    folder_digest text
  ) with (fillfactor = 50)`,
  // Jobs that are deleted from `jobs`, but still have rows in other tables.
  `create table deleted_jobs (
    no integer primary key
  )`,
  `create unique index jobs_id on jobs (id)`,
  `create index jobs_created on jobs (created_at, id)`,
  `create index jobs_open on jobs (created_at, id) where finished_at is null`,
  `create index jobs_finished on jobs (finished_at) where finished_at is not null`,
  `create index jobs_code on jobs (code)`,
  `create index jobs_folder on jobs (folder_digest, created_at, id) where folder_digest is not null`,
  `create index jobs_retries on jobs (input_of) where input_of is not null`,
  // Without this index, each round of retention reads all jobs that ended more than an hour ago.
  `create index jobs_samples on jobs (finished_at) where is_sample`,
  `create index jobs_unkept on jobs (finished_at) where not is_kept`,

  `create table submission_keys (
    owner text not null,
    key text not null,
    job text not null,
    digest text,
    created_at bigint not null default ${now},
    primary key (owner, key)
  )`,
  `create unique index submission_keys_job on submission_keys (job)`,
  `create index submission_keys_created on submission_keys (created_at)`,
];
