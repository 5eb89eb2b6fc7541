import { existsSync } from 'node:fs';
import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { issueServerIdentity } from '@das/authority';
import type { ServerRecord } from '@das/contracts';
import { moveIntoPlace } from '@das/atomic-fs';
import { type Env, StartError, replaceFile } from '@das/platform/basics';
import {
  type PostgresAccount,
  createPostgresSearch,
  findPostgresAccount,
  findPostgresOfVersion,
  formatDatabaseUrl,
  isPortFree,
  listServerFiles,
  serverPorts,
} from '@das/embedded-servers';
import { renderPatroni } from './configuration.js';
import { type ServerPrograms, findServerPrograms } from './programs.js';

/** @throws StartError if another program uses a port of the servers. */
export async function checkServerPorts(address: string): Promise<void> {
  for (const port of Object.values(serverPorts))
    if (!(await isPortFree(port, address)))
      throw new StartError(`a server machine needs port ${port} of ${address}, but another program uses it`, {
        hint: `stop that program, or let it listen on another address; \`ss -ltnp sport = ${port}\` shows it`,
      });
}

/**
 * Finds the programs, and writes a new certificate and the configuration. Returns the account that runs etcd and Patroni. `now`: ms since 1970.
 * @throws StartError.
 */
export async function prepareServers(
  home: string,
  record: ServerRecord,
  { env, now }: { readonly env: Env; readonly now: number },
): Promise<{ programs: ServerPrograms; account: PostgresAccount }> {
  const files = listServerFiles(home);
  const [programs, bin] = await Promise.all([
    findServerPrograms(env),
    findPostgresOfVersion(record.postgresVersion, createPostgresSearch(env)),
  ]);
  await mkdir(files.folder, { recursive: true, mode: 0o711 });
  const account = await findPostgresAccount(programs.patroni, files.folder, bin);
  const handOver = async (path: string) => account.owner && chown(path, account.owner.uid, account.owner.gid);
  for (const folder of [files.etcd, files.postgres]) {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await handOver(folder);
  }
  const { key, certificate } = await issueServerIdentity(record.ca, record, now);
  const texts = {
    [files.ca]: record.ca.certificate,
    [files.certificate]: certificate,
    [files.key]: key,
    [files.patroni]: renderPatroni(record, files, bin),
  };
  for (const [file, text] of Object.entries(texts)) await replaceFile(file, text).then(() => handOver(file));
  await replaceFile(files.databaseUrl, formatDatabaseUrl(home, record));
  // This is the last step of `bootstrapServers`.
  const single = join(home, 'postgres', 'data');
  if (existsSync(single) && !existsSync(files.data)) await moveIntoPlace(single, files.data);
  return { programs, account };
}
