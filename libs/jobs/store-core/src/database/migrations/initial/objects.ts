import { now } from '../../current-time.js';

/** Scripts and files. */
export const objectTables = [
  `create table blobs (
    digest text not null,
    chunk integer not null,
    touched_at bigint not null default ${now},
    data bytea not null,
    compressed boolean not null default false,
    primary key (digest, chunk)
  )`,

  `create table objects (
    bytes bigint not null default 0,
    touched_at bigint not null default ${now},
    pages integer not null default 0,
    files integer,
    sealed boolean not null default false,
    doubted boolean not null default false,
    key text primary key,
    sha256 text,
    users text[] not null default '{}',
    job text
  )`,
  `create index objects_sha256 on objects (sha256)`,
  `create index objects_touched on objects (touched_at)`,
  // Each row is deleted after the bytes of its copy, so that an interrupted deletion can continue.
  `create table gone_objects (
    key text primary key
  )`,
  `create table job_objects (
    job_no integer not null,
    sha256 text not null,
    primary key (job_no, sha256)
  )`,
  `create index job_objects_sha256 on job_objects (sha256)`,

  // These columns contain data that is already compressed, so Postgres must not compress it again.
  ...['blocks', 'outputs', 'staged_outputs', 'blobs'].map(
    (t) => `alter table ${t} alter column data set storage external`,
  ),
];
