import { now } from '../../current-time.js';

/** The term of the leader, and the locks of users. */
export const coordinationTables = [
  // The time at which the leader last renewed its term has its own table. Each write of a leader takes a share lock on `leadership_term`,
  // and a renewal must not wait for these locks.
  `create table leadership_term (
    id smallint primary key,
    term bigint not null,
    leader text
  )`,
  `create table leadership_renewal (
    id smallint primary key,
    renewed_at bigint not null
  )`,
  `insert into leadership_term values (1, 0, null)`,
  `insert into leadership_renewal values (1, ${now})`,

  `create table user_locks (
    name text primary key,
    fence bigint not null,
    until bigint not null,
    holder text
  ) with (fillfactor = 50, autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000)`,
  `create index user_locks_until on user_locks (until)`,
  // The only row has the highest fence of all deleted lock names. The first fence of a new name is higher, so fences never decrease.
  `create table fence_floor (
    id smallint primary key,
    fence bigint not null
  )`,
  `insert into fence_floor values (1, 0)`,
];
