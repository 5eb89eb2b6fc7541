import { now } from '../../current-time.js';

/** The settings of the cluster, its records of upgrades and backups, and the event log. */
export const operationTables = [
  `create table policies (
    name text primary key,
    value text not null
  )`,

  // The version that has run each migration. An older version reads it, so this table must never change.
  `create table migration_versions (
    name text primary key,
    version text not null
  )`,

  // The only row has the time of the last backup.
  `create table last_backup (
    created_at bigint primary key
  )`,

  // State events have no key, because their transaction adds them exactly once. `job` is an ID, or `cluster` for alerts.
  `create table events (
    seq bigint generated always as identity,
    stored_at bigint not null default ${now},
    job text not null,
    kind text not null,
    key text,
    event text not null,
    primary key (job, seq)
  ) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000)`,
  `create unique index events_key on events (job, key) where key is not null`,
  `create index events_stored_at on events (stored_at)`,
];
