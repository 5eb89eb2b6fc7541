import { existsSync } from 'node:fs';
import { mkdir, readFile, readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import {
  type SavedStart,
  createHome,
  findGivenUrl,
  findSupervisor,
  findUsedLogin,
  readHomeRecord,
  resolveHomes,
  updateHomeRecord,
} from '@das/cluster-home';
import { formatBytes, formatShellWords, ignoreMissing, toIsoString } from '@das/kernel';
import { createHomeDatabase, createToolFinder, readServerRecord } from '@das/embedded-servers';
import {
  type NetworkSettings,
  checkBackup,
  checkClusterIsStopped,
  countStoredJobs,
  keepExpiredJobs,
  markRestored,
  restoreBackup,
  useDatabase,
  writeBackup,
} from '@das/store-core/maintenance';
import type { Context, GlobalOptions } from '../../context.js';
import { formatCount } from '../../core/format.js';
import { UsageError } from '../../core/parse.js';
import { nameSetting, selectSettings, toArguments } from '../../core/saved-start.js';
import { formatHomeCommand } from '../../output/cluster/command-lines.js';
import { withNodeSettings } from '../up/node-settings.js';
import { withSavedSettings } from '../up/saved-start.js';
import { isOwnAddress } from '../up/up-checks.js';
import { locateData, requireDatabase, runOnDatabase } from './home-data.js';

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
  const secrets = given.options.secrets === false ? new Map<string, Buffer>() : await readSecrets(home, context);
  const { natsPort, restPorts, up } = await readHomeRecord(home);
  const wanted = { file, storage, secrets, address: { natsPort, restPorts, reach: up && selectNetworkSettings(up) } };
  const [objects, jobs] = await runOnDatabase(context, (urls, signal) =>
    useDatabase(urls, async (db, url) => {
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

/** `das cluster restore FILE`: fills an empty home and an empty database. It checks the whole file first. */
export async function restore(context: Context<GlobalOptions & { databaseOnly?: boolean }>, path: string) {
  if ((context.options.databaseOnly === true) === (path !== ''))
    throw new UsageError('expected either a file or --database-only');
  if (path === '') return prepareDatabase(await withSavedSettings(context));
  const { home, storage } = locateData(context);
  const file = resolve(context.io.cwd, path);
  await checkHomeIsEmpty(home);
  const manifest = await checkBackup(file);
  checkStorage(manifest.storage, storage);
  createHome(home);
  const fill = (urls: string, signal: AbortSignal) =>
    useDatabase(urls, async (db, url) => {
      const findTool = createToolFinder(context.io.env);
      const counts = await restoreBackup(db, url, { file, home, storage, findTool, signal });
      noteKeptJobs(context, await keepExpiredJobs(db));
      return [counts, await countStoredJobs(db)] as const;
    });
  const [objects, jobs] = await runOnDatabase(context, fill, createHomeDatabase);
  if (storage.startsWith('/')) await mkdir(storage, { recursive: true, mode: 0o700 });
  const { natsPort, restPorts, reach } = manifest;
  const places = Object.entries(withNodeSettings(context).io.env).filter(([name]) => placeSettings.test(name));
  const settings = selectSettings({ ...reach?.settings, ...Object.fromEntries(places) });
  await updateHomeRecord(home, { natsPort, restPorts, up: { options: reach?.options ?? {}, settings } });
  if (objects.lost > 0) context.note(`objects that the backup lacks: ${objects.lost}`);
  noteOldCluster(context, manifest, { home, storage });
  const start = await suggestStart(context, home, reach);
  await context.print({ home, jobs, objects }, `restored ${formatCount(jobs, 'job')} in ${home}; ${start}`);
}

/** Says what the restored cluster lacks from the old one, and what it shares with it. */
function noteOldCluster(
  { note, warn }: Context,
  old: { readonly createdAt: number; readonly storage: string },
  { home, storage }: { readonly home: string; readonly storage: string },
): void {
  if (!existsSync(join(home, 'token')))
    note('the backup has no token; jobs with --env need the old one, so set DAS_TOKEN for the first start');
  note(
    `tokens and nodes have the state of ${toIsoString(old.createdAt)}: repeat later revocations, and let later machines join again`,
  );
  note('unfinished workspace jobs count as failed, because further items may have run after the backup');
  note('stop the old cluster before the start; otherwise both clusters run the unfinished sandbox jobs');
  if (storage === old.storage && storage !== 'postgres' && storage !== join(home, 'objects'))
    warn(
      `the old cluster also has its objects in ${storage}, and this one deletes them there; to keep the old cluster, restore with another DAS_OBJECTS`,
    );
}

function noteKeptJobs({ note }: Context, kept: Awaited<ReturnType<typeof keepExpiredJobs>>): void {
  if (kept === undefined) return;
  const { jobs, from, to } = kept;
  note(
    `raised job-retention to ${to}, because the start would delete ${formatCount(jobs, 'ended job')}; \`das config set job-retention ${from}\` undoes this`,
  );
}

async function prepareDatabase(context: Context): Promise<void> {
  const { url } = locateData(context);
  if (url === undefined)
    throw new UsageError('--database-only needs the restored database', { field: 'DAS_DATABASE_URL' });
  await useDatabase(url, (db) => checkClusterIsStopped(db).then(() => markRestored(db)));
  await context.print(
    { raised: true },
    'raised the fences of all locks, and ended the unfinished workspace jobs; start the nodes now',
  );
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

/** The user may have copied the folder of the objects already. A failed restore leaves the file `lock`. */
async function checkHomeIsEmpty(home: string): Promise<void> {
  const used = existsSync(home) ? (await readdir(home)).find((name) => !['objects', 'lock'].includes(name)) : undefined;
  if (used !== undefined)
    throw new UsageError(`${home} is not empty: it contains ${used}`, { hint: 'choose a new folder with --home' });
}

function checkStorage(old: string, storage: string): void {
  if (old === 'postgres' || old === storage || (old.startsWith('/') && storage.startsWith('/'))) return;
  throw new UsageError(`the cluster of this backup has its objects in ${old}`, {
    field: 'DAS_OBJECTS',
    expected: old.startsWith('/') ? 'a folder' : old,
  });
}

/** The settings that a restore takes from its own environment, because they belong to the new machine. */
const placeSettings = /^DAS_(DATABASE_URL|DATABASE_URL_FILE|OBJECTS|PG_BIN)$/;

/** Returns the part of a start that a backup keeps. Other settings can contain passwords and paths, so it keeps only their names. */
export function selectNetworkSettings({ options: { bind, relayPort }, settings }: SavedStart): NetworkSettings {
  const { DAS_TLS, DAS_TLS_NAMES, ...others } = settings;
  const omitted = Object.keys(others).filter((name) => /^\w+$/.test(name) && !placeSettings.test(name));
  return { options: { bind, relayPort }, settings: { DAS_TLS, DAS_TLS_NAMES }, omitted };
}

/** Returns the step that starts a restored cluster so that its machines find it. Prints notes about what the backup lacks for that. */
export async function suggestStart(
  context: Context,
  home: string,
  reach: NetworkSettings | undefined,
): Promise<string> {
  if (reach === undefined)
    context.note('the backup has no address; if machines have joined, give das up the old --bind and DAS_TLS');
  else if (reach.omitted.length > 0)
    context.note(
      `the backup lacks the values of ${reach.omitted.map(nameSetting).join(', ')}; set them again for the first start`,
    );
  const { bind, relayPort } = reach?.options ?? {};
  const hasMoved = bind !== undefined && !(await isOwnAddress(bind));
  const { DAS_TLS: tls, DAS_TLS_NAMES: names } = reach?.settings ?? {};
  const variable = tls ? `DAS_TLS=${formatShellWords([tls])} ` : '';
  const flags = Object.entries({ '--bind': hasMoved ? 'ADDR' : bind, '--relay-port': relayPort }).flatMap(
    ([flag, value]) => (value === undefined ? [] : [flag, value]),
  );
  if (names) flags.push(...(toArguments('DAS_TLS_NAMES', names) ?? []));
  const start = `start the cluster with \`${variable}${formatHomeCommand(context, home, 'up', ...flags)}\``;
  if (!hasMoved) return start;
  return `this machine lacks the old address ${bind}, so ${start}, and run \`das join NEW_URL\` or \`das login NEW_URL\` on the other machines`;
}
