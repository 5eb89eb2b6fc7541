import { createHash } from 'node:crypto';
import type { Migration } from './migration.js';
import { standardNames } from './migrations/standard-names.js';

/** SQL for the current time of the database (ms). */
export const now = '(extract(epoch from clock_timestamp()) * 1000)::bigint';

/**
 * Tables with one row per part are optimized for size. Columns with a fixed width come first, starting with the widest. No column is null,
 * because that would cost 8 bytes per row. The job is stored as a number.
 * Open parts are few and change often. Ended parts are many and never change. They have separate tables, because frequent changes would
 * make the large table grow.
 */
const up = [
  // Some columns repeat fields of `spec`. Statements cannot read them there, because Postgres cannot decode JSON that contains `\u0000`.
  `create table jobs (
    no integer generated always as identity primary key,
    id text not null, state text not null, generation integer not null default 1, sealed boolean not null,
    items bigint not null, cut bigint not null default 0, retries integer not null, reduces boolean not null,
    code text not null, spec text not null, failure text,
    created_at bigint not null default ${now}, touched_at bigint not null default ${now}, finished_at bigint,
    ran_landlock boolean not null default false, ran_none boolean not null default false, gathers boolean not null default false,
    command json, name text not null default '', input_of integer, results_of integer[], kept bigint not null default 0,
    next_start_at double precision not null default 0, rate_revision integer not null default 0,
    is_sample boolean not null default false, is_paused boolean not null default false,
    open_input json, added_at bigint not null default ${now}, is_kept boolean not null default true,
    owner text not null default 'admin', rejected bigint not null default 0, retry_delay_ms integer,
    folder_digest text
  ) with (fillfactor = 50)`,
  // Jobs that are deleted from `jobs`, but still have rows in other tables.
  `create table deleted_jobs (no integer primary key)`,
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
    owner text not null, key text not null, job text not null, digest text, created_at bigint not null default ${now},
    primary key (owner, key)
  )`,
  `create unique index submission_keys_job on submission_keys (job)`,
  `create index submission_keys_created on submission_keys (created_at)`,

  `create table blocks (
    from_item bigint not null, to_item bigint not null, job_no integer not null, no integer not null, bytes integer not null,
    generation smallint not null, compressed boolean not null, digest text not null, data bytea not null,
    primary key (job_no, generation, no)
  )`,
  `create index blocks_items on blocks (job_no, generation, to_item)`,

  `create table open_parts (
    from_item bigint not null, to_item bigint not null, not_before bigint not null default 0, job_no integer not null,
    returns integer not null default 0, generation smallint not null, kind smallint not null, tries smallint not null,
    staged boolean not null default false, needs_memory boolean not null default false, had_second boolean not null default false,
    avoid text not null default '', attempts text not null, pin text not null default '', last_copy text not null default '',
    primary key (job_no, generation, kind, from_item, to_item, tries)
  ) with (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 2000)`,

  `create table parts (
    from_item bigint not null, to_item bigint not null, job_no integer not null, busy_ms real not null,
    generation smallint not null, kind smallint not null, tries smallint not null, state smallint not null,
    fatal boolean not null, attempts text not null, failure text not null,
    queued_ms smallint not null default 0, start_ms smallint not null default 0, fetch_ms smallint not null default 0,
    slot smallint not null default -1, assigned_at bigint not null default 0, ran_ms integer not null default -1,
    primary key (job_no, generation, kind, from_item, to_item, tries)
  )`,
  // To count the items of a job, the store reads only the parts that have failed (1) or were cancelled (2).
  `create index parts_unsuccessful on parts (job_no, generation, from_item) where state in (1, 2)`,
  `create index parts_fatal on parts (job_no, generation, from_item) where fatal`,

  `create table outputs (
    from_item bigint not null, to_item bigint not null, job_no integer not null, seq integer not null, bytes integer not null,
    commit_no integer not null default 0, generation smallint not null, kind smallint not null, bucket smallint not null,
    compressed boolean not null, failed boolean not null, data bytea not null,
    primary key (job_no, generation, kind, bucket, from_item, seq)
  )`,
  `create index outputs_commits on outputs (job_no, commit_no, from_item, seq) where commit_no > 0`,
  // This counter is not in `jobs`, because commits would then wait for the transactions that add items or save plans.
  `create table commit_counters (job_no integer primary key, last_no integer not null) with (fillfactor = 50)`,
  // The sum of each node's commits for a job with node statistics. `items` is null before its first commit, and `fetched_bytes` for a local node.
  `create table job_nodes (
    items bigint, fetched_bytes bigint, job_no integer not null, node text not null, fit text, primary key (job_no, node)
  ) with (fillfactor = 50)`,
  `create table staged_outputs (
    part_from bigint not null, part_to bigint not null, from_item bigint not null, to_item bigint not null,
    job_no integer not null, attempt integer not null, seq integer not null, bytes integer not null,
    generation smallint not null, part_kind smallint not null, part_tries smallint not null,
    kind smallint not null, bucket smallint not null, compressed boolean not null, run text not null default '', data bytea not null,
    primary key (job_no, generation, part_kind, part_from, part_to, part_tries, attempt, run, kind, bucket, from_item, seq)
  )`,
  `create table blobs (
    digest text not null, chunk integer not null, touched_at bigint not null default ${now}, data bytea not null,
    compressed boolean not null default false, primary key (digest, chunk)
  )`,

  `create table objects (
    bytes bigint not null default 0, touched_at bigint not null default ${now}, pages integer not null default 0, files integer,
    sealed boolean not null default false, doubted boolean not null default false, key text primary key, sha256 text,
    users text[] not null default '{}', job text
  )`,
  `create index objects_sha256 on objects (sha256)`,
  `create index objects_touched on objects (touched_at)`,
  // Each row is deleted after the bytes of its copy, so that an interrupted deletion can continue.
  `create table gone_objects (key text primary key)`,
  `create table job_objects (job_no integer not null, sha256 text not null, primary key (job_no, sha256))`,
  `create index job_objects_sha256 on job_objects (sha256)`,

  // These columns contain data that is already compressed, so Postgres must not compress it again.
  ...['blocks', 'outputs', 'staged_outputs', 'blobs'].map(
    (t) => `alter table ${t} alter column data set storage external`,
  ),

  // The time at which the leader last renewed its term has its own table. Each write of a leader takes a share lock on `leadership_term`,
  // and a renewal must not wait for these locks.
  `create table leadership_term (id smallint primary key, term bigint not null, leader text)`,
  `create table leadership_renewal (id smallint primary key, renewed_at bigint not null)`,
  `insert into leadership_term values (1, 0, null)`,
  `insert into leadership_renewal values (1, ${now})`,

  `create table user_locks (name text primary key, fence bigint not null, until bigint not null, holder text)
    with (fillfactor = 50, autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000)`,
  `create index user_locks_until on user_locks (until)`,
  // The only row has the highest fence of all deleted lock names. The first fence of a new name is higher, so fences never decrease.
  `create table fence_floor (id smallint primary key, fence bigint not null)`,
  `insert into fence_floor values (1, 0)`,

  // `scopes` is separated by commas. Only invitations have `uses_left` and `node_role`.
  `create table tokens (
    id text primary key, hash bytea not null unique, user_name text not null, scopes text not null, note text not null default '',
    uses_left integer, node_role text, created_by text not null, created_at bigint not null, expires_at bigint, used_at bigint,
    revoked_at bigint, nats_key text
  )`,
  `create table sessions (hash bytea primary key, token_hash bytea not null, ends_at bigint not null)`,

  `create table nodes (
    nats_key text primary key, name text not null, role text not null, invitation text, joined_at bigint, removed_at bigint,
    id text, permit json, report json, seen_at bigint, temporary text
  )`,
  `create unique index nodes_name on nodes (name) where removed_at is null`,

  `create table policies (name text primary key, value text not null)`,

  // The version that has run each migration. An older version reads it, so this table must never change.
  `create table migration_versions (name text primary key, version text not null)`,

  // The only row has the time of the last backup.
  `create table last_backup (created_at bigint primary key)`,

  // State events have no key, because their transaction adds them exactly once. `job` is an ID, or `cluster` for alerts.
  `create table events (
    seq bigint generated always as identity, stored_at bigint not null default ${now},
    job text not null, kind text not null, key text, event text not null, primary key (job, seq)
  ) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000)`,
  `create unique index events_key on events (job, key) where key is not null`,
  `create index events_stored_at on events (stored_at)`,
];

/** The only row identifies the database, and each restore renews it. The restore of an older backup creates the table before its migration. */
export const createIdentityTable = 'create table if not exists database_identity (id text primary key)';

const addIdentity = [
  createIdentityTable,
  // The notes of existing jobs name no identity, so their database has none until it is restored.
  `insert into database_identity select gen_random_uuid()
    where not exists (select from database_identity) and not exists (select from jobs)`,
];

/** The stream of each user's ended jobs (ADR 146). A row gets its number `no` only after its transaction has committed. */
const addEndedJobs = [
  `create table ended_jobs (
    seq bigint generated always as identity primary key, no bigint, finished_at bigint not null,
    owner text not null, job text not null, state text not null
  ) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000)`,
  `create index ended_jobs_unnumbered on ended_jobs (owner) where no is null`,
  `create unique index ended_jobs_no on ended_jobs (owner, no) where no is not null`,
  `create index ended_jobs_finished on ended_jobs (finished_at) where no is not null`,
  `create table ended_job_streams (owner text primary key, deleted_no bigint not null, last_no bigint not null)
    with (fillfactor = 50)`,
];

/**
 * SQL that adds the rows of `jobs` in the table expression `ended` to the streams of their owners. An open job with `keep: false` is the
 * session of a pool or a map, whose client reads the results itself.
 */
export const insertEndedJobs = `insert into ended_jobs (finished_at, owner, job, state)
  select finished_at, owner, id, state from ended where finished_at is not null and (is_kept or open_input is null)`;

/** Migrations in order. Each runs once per database. Never change a released migration; append a new one. */
export const migrations: readonly Migration[] = [
  // With the digest, the migration runs again on the tables of another version, and fails. Otherwise single statements would fail later.
  { name: `Initial_${createHash('sha256').update(up.join()).digest('hex').slice(0, 8)}_1763769600000`, statements: up },
  { name: 'DatabaseIdentity_1798761600000', statements: addIdentity },
  { name: 'EndedJobs_1798934400000', statements: addEndedJobs },
  standardNames,
];

/** The table in which TypeORM records the migrations that have run. */
export const migrationsTable = 'das_migrations';

/** A table that exists from the first to the last step of a restore. No node and no command may use a database that has it. */
export const unfinishedRestore = {
  table: 'das_unfinished_restore',
  message: 'the restore of this database has not finished',
  hint: 'if it was interrupted, repeat `das cluster restore` with a new home and an empty database',
} as const;
