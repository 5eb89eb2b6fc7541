/** What commits store. These tables are optimized for size in the same way as the tables of parts. */
export const outputTables = [
  `create table outputs (
    from_item bigint not null,
    to_item bigint not null,
    job_no integer not null,
    seq integer not null,
    bytes integer not null,
    commit_no integer not null default 0,
    generation smallint not null,
    kind smallint not null,
    bucket smallint not null,
    compressed boolean not null,
    failed boolean not null,
    data bytea not null,
    primary key (job_no, generation, kind, bucket, from_item, seq)
  )`,
  `create index outputs_commits on outputs (job_no, commit_no, from_item, seq) where commit_no > 0`,
  // This counter is not in `jobs`, because commits would then wait for the transactions that add items or save plans.
  `create table commit_counters (
    job_no integer primary key,
    last_no integer not null
  ) with (fillfactor = 50)`,
  // The sum of each node's commits for a job with node statistics. `items` is null before its first commit, and `fetched_bytes` for a local node.
  `create table job_nodes (
    items bigint,
    fetched_bytes bigint,
    job_no integer not null,
    node text not null,
    fit text,
    primary key (job_no, node)
  ) with (fillfactor = 50)`,
  `create table staged_outputs (
    part_from bigint not null,
    part_to bigint not null,
    from_item bigint not null,
    to_item bigint not null,
    job_no integer not null,
    attempt integer not null,
    seq integer not null,
    bytes integer not null,
    generation smallint not null,
    part_kind smallint not null,
    part_tries smallint not null,
    kind smallint not null,
    bucket smallint not null,
    compressed boolean not null,
    run text not null default '',
    data bytea not null,
    primary key (job_no, generation, part_kind, part_from, part_to, part_tries, attempt, run, kind, bucket, from_item, seq)
  )`,
];
