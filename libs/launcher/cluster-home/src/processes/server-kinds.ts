import { join } from 'node:path';

interface ServerKind {
  /** The name in messages. */
  readonly title: string;
  /** The path of the log in the home. */
  readonly log: string;
  /** The signal that shuts the server down cleanly. */
  readonly stopSignal: 'INT' | 'TERM';
}

/** The servers that a supervisor can run. The state file, the reaper, the rotation of logs and `das status` follow this table. */
export const serverKinds = {
  nats: { title: 'NATS', log: 'nats/nats.log', stopSignal: 'TERM' },
  // SIGINT requests a fast shutdown. After SIGTERM, Postgres would wait until its clients disconnect.
  postgres: { title: 'Postgres', log: 'postgres/postgres.log', stopSignal: 'INT' },
  etcd: { title: 'etcd', log: 'log/etcd.log', stopSignal: 'TERM' },
  patroni: { title: 'Patroni', log: 'log/patroni.log', stopSignal: 'TERM' },
} as const satisfies Record<string, ServerKind>;

export type ServerName = keyof typeof serverKinds;
export const serverNames = Object.keys(serverKinds) as ServerName[];

/** A value for some of the servers. */
export type ByServer<T> = { [Name in ServerName]?: T | undefined };

export const getServerLog = (home: string, name: ServerName): string => join(home, serverKinds[name].log);
