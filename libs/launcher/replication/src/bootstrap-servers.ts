import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createServerCa } from '@das/authority';
import type { ServerMember, ServerRecord, ServerSecrets } from '@das/contracts';
import { ensureToken, getAuthorityFile, getTokenFile, readHomeRecord, replaceKeyring } from '@das/cluster-home';
import type { Clock } from '@das/kernel';
import { type Env, StartError, replaceFile } from '@das/platform/basics';
import { findStablePort, readDataVersion, useHomeDatabase, writeServerRecord } from '@das/embedded-servers';
import { walSettings } from './configuration.js';
import { checkServerPorts } from './prepare.js';
import { findServerPrograms } from './programs.js';

interface Founding extends ServerMember {
  readonly home: string;
  readonly env: Env;
  readonly clock: Clock;
  readonly natsPort: number | undefined;
  /** Copies the objects of a folder into the database at this URL. It must be repeatable. */
  readonly copyObjects: (url: string, folder: string) => Promise<void>;
}

/** Checks the programs and the ports, before a home is changed or an invitation is used up. @throws StartError. */
export async function checkServerMachine(address: string, env: Env): Promise<void> {
  await findServerPrograms(env);
  await checkServerPorts(address);
}

/**
 * Turns a stopped or new home into the first server machine. Until the record is written, the home still works as a single machine, and the
 * call can be repeated.
 * @throws StartError, HomeInUseError.
 */
export async function bootstrapServers(founding: Founding): Promise<ServerRecord> {
  const { home, env, clock, name, address } = founding;
  await checkHomeHasDatabase(home);
  await checkServerMachine(address, env);
  const dir = join(home, 'postgres');
  const ownObjects = join(home, 'objects');
  const storage = env['DAS_OBJECTS'] || ownObjects;
  const folders = await listObjectFolders(home, storage);
  const readPassword = async (file: string) => (await readFile(join(dir, file), 'utf8')).trim();
  const label = env['DAS_GOSSIP_LABEL'];
  // Postgres must run once with these settings. Otherwise it refuses to start as a standby, which is how Patroni starts it.
  return useHomeDatabase({ home, env, clock, settings: walSettings }, async (url) => {
    for (const folder of folders) await founding.copyObjects(url, folder);
    await ensureToken(home, env['DAS_TOKEN'] || undefined);
    const record = {
      members: [{ name, address }],
      ca: await createServerCa(clock.now()),
      passwords: { admin: await readPassword('password'), node: await readPassword('node-password') },
      natsPort: founding.natsPort ?? (await readHomeRecord(home)).natsPort ?? (await findStablePort(address)),
      postgresVersion: Number(await readDataVersion(dir)),
      settings: { DAS_OBJECTS: storage.startsWith('s3:') ? storage : 'postgres', DAS_GOSSIP_LABEL: label || undefined },
      name,
      address,
    };
    await writeServerRecord(home, record);
    await rm(ownObjects, { recursive: true, force: true });
    return record;
  });
}

/**
 * Returns the folders that may have objects of the home: its own, the one of its last start, and `storage`.
 * @throws StartError if objects would be out of reach, because the storage of a server machine cannot change.
 */
export async function listObjectFolders(home: string, storage: string): Promise<string[]> {
  const own = join(home, 'objects');
  const before = (await readHomeRecord(home)).up?.settings['DAS_OBJECTS'];
  if (before?.startsWith('s3:') && before !== storage)
    throw new StartError(`the objects of this cluster are in ${before}`, { hint: 'keep this value of DAS_OBJECTS' });
  const folders = [...new Set([own, before ?? own, storage])].filter((folder) => folder.startsWith('/'));
  const missing = folders.find((folder) => folder !== own && !existsSync(folder));
  if (missing)
    throw new StartError(`the objects in ${missing} cannot be copied, because the folder is missing`, {
      hint: 'mount it; if its objects are lost, create an empty folder',
    });
  return folders.filter((folder) => existsSync(folder));
}

/** @throws StartError if the last start has used another database. The servers would then start without its jobs. */
export async function checkHomeHasDatabase(home: string): Promise<void> {
  const settings = (await readHomeRecord(home)).up?.settings ?? {};
  if (settings['DAS_DATABASE_URL'] || settings['DAS_DATABASE_URL_FILE'])
    throw new StartError('the jobs of this cluster are in an external database, which server machines cannot use', {
      hint: 'run `das cluster backup`, `das cluster restore` with another --home, and this command with that home',
    });
}

/** @throws StartError if another cluster has run in the home. Its database can be elsewhere, but its keys are here. */
export async function checkHomeHasNoData(home: string): Promise<void> {
  if (existsSync(join(home, 'postgres', 'data')) || (await readHomeRecord(home)).up)
    throw new StartError(`${home} belongs to another cluster, so it cannot become a server of this one`, {
      hint: 'choose another --home; this one has the jobs and keys of that cluster',
    });
}

/** Saves what a new server machine has received. The record is written last, so an interrupted call leaves no half server. */
export async function saveServerSecrets(home: string, self: ServerMember, secrets: ServerSecrets): Promise<void> {
  const accounts = join(home, 'nats', 'accounts');
  await mkdir(accounts, { recursive: true, mode: 0o700 });
  for (const [name, jwt] of Object.entries(secrets.accounts)) await replaceFile(join(accounts, name), jwt);
  await replaceFile(getAuthorityFile(home, {}), secrets.authority);
  await replaceFile(getTokenFile(home), `${secrets.token}\n`);
  const { revision, keys } = secrets.gossip;
  if (keys.length > 0) await replaceKeyring(home, self.name, { revision, keys });
  await writeServerRecord(home, { ...secrets.servers, ...self });
}
