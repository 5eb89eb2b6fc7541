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
