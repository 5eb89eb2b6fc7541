/**
 * The items of jobs, and the parts into which the scheduler divides them.
 *
 * Tables with one row per part are optimized for size. Columns with a fixed width come first, starting with the widest. No column is null,
 * because that would cost 8 bytes per row. The job is stored as a number.
 * Open parts are few and change often. Ended parts are many and never change. They have separate tables, because frequent changes would
 * make the large table grow.
 */
export const partTables = [
  `create table blocks (
    from_item bigint not null,
    to_item bigint not null,
    job_no integer not null,
    no integer not null,
    bytes integer not null,
    generation smallint not null,
    compressed boolean not null,
    digest text not null,
    data bytea not null,
    primary key (job_no, generation, no)
  )`,
  `create index blocks_items on blocks (job_no, generation, to_item)`,

  `create table open_parts (
    from_item bigint not null,
    to_item bigint not null,
    not_before bigint not null default 0,
    job_no integer not null,
    returns integer not null default 0,
    generation smallint not null,
    kind smallint not null,
    tries smallint not null,
    staged boolean not null default false,
    needs_memory boolean not null default false,
    had_speculative_attempt boolean not null default false,
    avoid text not null default '',
    attempts text not null,
    pin text not null default '',
    last_remote_use text not null default '',
    primary key (job_no, generation, kind, from_item, to_item, tries)
  ) with (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 2000)`,

  `create table parts (
    from_item bigint not null,
    to_item bigint not null,
    job_no integer not null,
    busy_ms real not null,
    generation smallint not null,
    kind smallint not null,
    tries smallint not null,
    state smallint not null,
    fatal boolean not null,
    attempts text not null,
    failure text not null,
    queued_ms smallint not null default 0,
    start_ms smallint not null default 0,
    fetch_ms smallint not null default 0,
    slot smallint not null default -1,
    assigned_at bigint not null default 0,
    ran_ms integer not null default -1,
    primary key (job_no, generation, kind, from_item, to_item, tries)
  )`,
  // To count the items of a job, the store reads only the parts that have failed (1) or were cancelled (2).
  `create index parts_unsuccessful on parts (job_no, generation, from_item) where state in (1, 2)`,
  `create index parts_fatal on parts (job_no, generation, from_item) where fatal`,
];
