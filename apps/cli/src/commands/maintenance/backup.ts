import { existsSync } from 'node:fs';
import { readFile, readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import {
  findGivenUrl,
  findSupervisor,
  findUsedLogin,
  readHomeRecord,
  resolveHomes,
  resolveToken,
} from '@das/cluster-home';
import { formatBytes, ignoreMissing, formatCount } from '@das/kernel';
import { createToolFinder, readServerRecord } from '@das/embedded-servers';
import { countStoredJobs, isClusterToken, useDatabase, writeBackup } from '@das/store-core/maintenance';
import type { Context, GlobalOptions } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { withSavedSettings } from '../up/saved-start.js';
import { locateData, requireDatabase, runOnDatabase } from './home-data.js';
import { selectNetworkSettings } from './restored-start.js';

type Database = Parameters<typeof isClusterToken>[0];

/** `das cluster backup FILE`: saves the database, the objects and the keys of the cluster, whether it runs or not. */
export async function backUp(given: Context<GlobalOptions & { secrets?: boolean }>, path: string): Promise<void> {
  if (path === '-' || path.endsWith('/'))
    throw new UsageError(`${path} is not the name of a file`, { hint: 'choose a name such as backup.tar.gz' });
  const context = await withSavedSettings(given);
  const { home, storage: ofOneMachine, url } = locateData(context);
  const servers = await readServerRecord(home);
  const storage = servers?.settings.DAS_OBJECTS ?? ofOneMachine;
  if (!servers) requireDatabase(home, url);
  else if ((await findSupervisor(home)) === undefined)
    throw new UsageError('this server machine is stopped', { hint: 'run `das up`, or use another server machine' });
  await noteOtherCluster(context, home);
  if (storage !== 'postgres' && !storage.startsWith('/'))
    context.note(`a backup lacks the objects in DAS_OBJECTS=${storage}; jobs need them, so back them up separately`);
  const file = resolve(context.io.cwd, path);
  const hasSecrets = given.options.secrets !== false;
  const secrets = hasSecrets ? await readSecrets(home, context) : new Map<string, Buffer>();
  const { natsPort, restPorts, up } = await readHomeRecord(home);
  const wanted = { file, storage, secrets, address: { natsPort, restPorts, reach: up && selectNetworkSettings(up) } };
  const [objects, jobs] = await runOnDatabase(context, (urls, signal) =>
    useDatabase(urls, async (db, url) => {
      if (hasSecrets && !secrets.has('token')) await addGivenToken(secrets, context, db);
      const counts = await writeBackup(db, url, { ...wanted, findTool: createToolFinder(context.io.env), signal });
      return [counts, await countStoredJobs(db)] as const;
    }),
  );
  if (objects.missing > 0) context.note(`objects that are missing in ${storage} and in the backup: ${objects.missing}`);
  const { size: bytes } = await stat(file);
  await context.print(
    { file, bytes, jobs, objects },
    `wrote ${file} (${formatCount(jobs, 'job')}, ${formatBytes(bytes)})`,
  );
}

/** A machine that uses or has joined a cluster elsewhere often has the home of an earlier trial. Its backup would look like the wanted one. */
async function noteOtherCluster({ options, io, warn }: Context, home: string): Promise<void> {
  const { joined } = await readHomeRecord(resolveHomes(options, io).join);
  const urls = findGivenUrl(options, io.env) ?? (await findUsedLogin(options, io))?.urls.join() ?? joined?.url;
  if (urls) warn(`this is a backup of ${home}; to back up the cluster at ${urls}, run the command on its machine`);
}

async function readSecrets(home: string, { io }: Context): Promise<Map<string, Buffer>> {
  const gossipFiles = (await readdir(join(home, 'gossip')).catch(ignoreMissing)) ?? [];
  const keyrings = gossipFiles.filter((name) => name.endsWith('.keyring'));
  const secrets = new Map<string, Buffer>();
  for (const name of ['token', 'authority.json', ...keyrings.map((keyring) => `gossip/${keyring}`)]) {
    const named = name === 'authority.json' && io.env['DAS_AUTHORITY'];
    if (named || existsSync(join(home, name))) secrets.set(name, await readFile(named || join(home, name)));
  }
  // A restored cluster begins with node-1, but a machine that has joined as a server has another name.
  const ring = secrets.get(`gossip/${(await readServerRecord(home))?.name}.keyring`);
  return ring ? secrets.set('gossip/node-1.keyring', ring) : secrets;
}

/** Nodes that `das up` did not start get their token from a variable. But in a shell, that variable can have the token of any user. */
async function addGivenToken(secrets: Map<string, Buffer>, context: Context, db: Database): Promise<void> {
  const token = resolveToken(locateData(context).home, context.io.env);
  if (token !== undefined && (await isClusterToken(db, token))) secrets.set('token', Buffer.from(`${token}\n`));
  else context.note('the backup lacks the token of the cluster; to include it, set DAS_TOKEN_FILE as for the nodes');
}
