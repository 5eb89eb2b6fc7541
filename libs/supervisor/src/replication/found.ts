import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createServerCa } from '@das/authority';
import type { ServerMember, ServerRecord, ServerSecrets } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { type Env, StartError, replaceFile } from '@das/platform/basics';
import { getTokenFile } from '../cluster-state.js';
import { replaceKeyring } from '../home/gossip-keyring.js';
import { readHomeRecord } from '../home/home-record.js';
import { getAuthorityFile } from '../home/secured-home.js';
import { useHomeDatabase } from '../home-database.js';
import { findStablePort } from '../nats/probe.js';
import { readDataVersion } from '../postgres/binaries.js';
import { walSettings } from './configuration.js';
import { checkServerPorts } from './prepare.js';
import { findServerPrograms } from './programs.js';
import { writeServerRecord } from './record.js';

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
export async function foundServers(founding: Founding): Promise<ServerRecord> {
  const { home, env, clock, name, address } = founding;
  await checkServerMachine(address, env);
  const [dir, ownObjects] = [join(home, 'postgres'), join(home, 'objects')];
  const storage = env['DAS_OBJECTS'] || ownObjects;
  const readPassword = async (file: string) => (await readFile(join(dir, file), 'utf8')).trim();
  const label = env['DAS_GOSSIP_LABEL'];
  // Postgres must run once with these settings. Otherwise it refuses to start as a standby, which is how Patroni starts it.
  return useHomeDatabase({ home, bin: env['DAS_PG_BIN'], clock, settings: walSettings }, async (url) => {
    if (storage.startsWith('/') && existsSync(storage)) await founding.copyObjects(url, storage);
    const record = {
      members: [{ name, address }],
      ca: await createServerCa(clock.now()),
      passwords: { admin: await readPassword('password'), node: await readPassword('node-password') },
      natsPort: founding.natsPort ?? (await readHomeRecord(home)).natsPort ?? (await findStablePort(address)),
      postgresVersion: Number(await readDataVersion(join(dir, 'data'))),
      settings: { DAS_OBJECTS: storage.startsWith('s3:') ? storage : 'postgres', DAS_GOSSIP_LABEL: label || undefined },
      name,
      address,
    };
    await writeServerRecord(home, record);
    if (storage === ownObjects) await rm(ownObjects, { recursive: true, force: true });
    return record;
  });
}

/** @throws StartError if the home has the database of another cluster. */
export function checkHomeHasNoData(home: string): void {
  if (existsSync(join(home, 'postgres', 'data')))
    throw new StartError(`${home} has the jobs of another cluster, so it cannot become a server of this one`, {
      hint: 'choose another --home, or delete this one',
    });
}

/** Saves what a new server machine has received. The record is written last, so an interrupted call leaves no half server. */
export async function saveServerSecrets(home: string, self: ServerMember, secrets: ServerSecrets): Promise<void> {
  const accounts = join(home, 'nats', 'accounts');
  await mkdir(accounts, { recursive: true, mode: 0o700 });
  for (const [name, jwt] of Object.entries(secrets.accounts)) await replaceFile(join(accounts, name), jwt);
  await replaceFile(getAuthorityFile(home, {}), secrets.authority);
  await replaceFile(getTokenFile(home), `${secrets.token}\n`);
  const { edition, keys } = secrets.gossip;
  if (keys.length > 0) await replaceKeyring(home, self.name, { edition, keys });
  await writeServerRecord(home, { ...secrets.servers, ...self });
}
