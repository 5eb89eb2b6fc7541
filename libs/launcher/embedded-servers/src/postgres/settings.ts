type Settings = Record<string, string | number>;

/**
 * Maximum time for a client to log in (s). After that, Postgres closes the connection. So clients that never log in cannot use all
 * connections for long. A starting node tries to connect for a longer time, so it succeeds in the end.
 */
export const loginSeconds = 5;

/** Returns the listen settings: 127.0.0.1, or a Unix socket that only the server's account and root can open. */
export const createListenSettings = (port: number, socketFolder: string | undefined): Settings => ({
  listen_addresses: socketFolder === undefined ? '127.0.0.1' : '',
  port,
  unix_socket_directories: socketFolder ?? '',
  unix_socket_permissions: '0700',
  authentication_timeout: loginSeconds,
});

/**
 * Returns settings for a small server, because the machine may be a laptop. `synchronous_commit` and `fsync` stay on, so that every
 * confirmed commit is on disk.
 */
export const createServerSettings = (version: number): Settings => ({
  max_connections: 100,
  shared_buffers: '64MB',
  wal_level: 'minimal',
  max_wal_senders: 0,
  max_wal_size: '1GB',
  jit: 'off',
  max_parallel_workers_per_gather: 0,
  tcp_keepalives_idle: 30,
  // Unlike UTC, this zone needs no file.
  log_timezone: 'GMT',
  ...(version >= 18 ? { io_method: 'sync' } : {}),
});

/** Name of the superuser, which is created together with the data folder. */
export const superuser = 'das';

/** Database user with which the nodes log in. It owns the database and is not a superuser. */
export const nodeRole = 'das_node';

/**
 * Returns the statements that create the user of the nodes, for the single-user mode of Postgres. Each statement is on one line, and can be
 * executed more than once.
 */
export function createNodeRoleStatements(password: string, superuserPassword: string): string {
  const statements = [
    `do $$ begin if not exists (select from pg_roles where rolname = '${nodeRole}') then create role ${nodeRole}; end if; end $$`,
    `alter role ${nodeRole} login nosuperuser nocreatedb nocreaterole noreplication password '${password}'`,
    // `das cluster rotate-keys all` changes only the file of this password.
    `alter role ${superuser} password '${superuserPassword}'`,
    `alter database postgres owner to ${nodeRole}`,
    `grant all on schema public to ${nodeRole}`,
    // The results-store reads the state of the standbys.
    `grant pg_read_all_stats to ${nodeRole}`,
  ];
  return statements.map((statement) => `${statement}\n`).join('');
}
