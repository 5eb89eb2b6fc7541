import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ServerRecord, limits, serverRecordName, serverRecordSchema } from '@das/contracts';
import { formatAddress } from '@das/kernel';
import { StartError, replaceFile } from '@das/platform/basics';
import { nodeRole } from './postgres/settings.js';

/** The ports that each server machine opens on its address, besides the port of NATS for nodes. */
export const serverPorts = { etcd: 2379, etcdPeers: 2380, postgres: 5432, natsRoutes: 6222, patroni: 8008 } as const;

/** Returns the paths of the files of a server machine. */
export function listServerFiles(home: string) {
  const inFolder = (...names: string[]): string => join(home, 'servers', ...names);
  return {
    folder: inFolder(),
    ca: inFolder('ca.crt'),
    certificate: inFolder('server.crt'),
    key: inFolder('server.key'),
    databaseUrl: inFolder('database-url'),
    patroni: inFolder('patroni.yml'),
    etcd: inFolder('etcd'),
    /** Patroni deletes and creates the data folder, so it owns this parent. */
    postgres: inFolder('postgres'),
    data: inFolder('postgres', 'data'),
  };
}
export type ServerFiles = ReturnType<typeof listServerFiles>;

/** Returns the record of a server machine, or undefined if the home is not one. @throws StartError if it is damaged. */
export async function readServerRecord(home: string): Promise<ServerRecord | undefined> {
  const file = join(home, serverRecordName);
  if (!existsSync(file)) return undefined;
  const text = await readFile(file, 'utf8');
  try {
    return serverRecordSchema.parse(JSON.parse(text));
  } catch {
    throw new StartError(`${file} is damaged`, {
      hint: 'copy it from another server machine, and correct the fields name and address at its end',
    });
  }
}

/** Replaces the record atomically. With this file, a home is a server machine. */
export const writeServerRecord = (home: string, record: ServerRecord): Promise<void> =>
  replaceFile(join(home, serverRecordName), `${JSON.stringify(record, undefined, 2)}\n`);

/** Returns the addresses of all server machines, the own one first. */
export const listAddresses = ({ address, members }: ServerRecord): string[] => [
  ...new Set([address, ...members.map((member) => member.address)]),
];

/**
 * Returns the URL with which nodes log in. It contains the password, so never log it.
 * The own address stands in for missing machines, because a results-store follows its file only if the URL has several servers.
 */
export function formatDatabaseUrl(home: string, record: ServerRecord): string {
  const known = listAddresses(record);
  const hosts = Array.from({ length: Math.max(limits.serverMachines, known.length) }, (_, index) =>
    formatAddress(known[index] ?? record.address, serverPorts.postgres),
  );
  const tls = `sslmode=verify-full&sslrootcert=${encodeURIComponent(listServerFiles(home).ca)}`;
  return `postgres://${nodeRole}:${record.passwords.node}@${hosts.join(',')}/postgres?${tls}`;
}
