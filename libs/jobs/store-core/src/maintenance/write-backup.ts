import { existsSync, lstatSync } from 'node:fs';
import { copyFile, link, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { softwareVersion, storageKeySchema } from '@das/contracts';
import { moveIntoPlace } from '@das/atomic-fs';
import { ignoreMissing } from '@das/kernel';
import type pg from 'pg';
import { now } from '../database/current-time.js';
import { migrationsTable } from '../database/migrations.js';
import { packArchive } from './archive.js';
import { type Manifest, dumpName } from './manifest.js';
import { type ToolOptions, dumpDatabase } from './postgres-tools.js';
import { MaintenanceError, checkHasCluster, describeServer, listOuterObjects, recordBackup } from './session.js';

/** An object that is missing for this number of snapshots was not collected, but is lost. */
const snapshotsMax = 3;

export interface BackupOptions extends ToolOptions {
  readonly file: string;
  /** DAS_OBJECTS of the cluster. Objects are copied only from a folder. */
  readonly storage: string;
  /** The contents of secret files, by their path in the home. */
  readonly secrets: ReadonlyMap<string, Buffer>;
  /** Joined machines and logins find a restored cluster only at this address. */
  readonly address?: Pick<Manifest, 'natsPort' | 'restPorts' | 'reach'>;
}

/**
 * Writes one snapshot of the tables and their objects to a new file (0600), which gets its name only when it is complete. Returns the
 * numbers of objects. The tables may come from any release since 0.3.0, so every statement here must work on all of them.
 * @throws MaintenanceError; errors of the database and of the file system.
 */
export async function writeBackup(db: pg.Client, url: string, options: BackupOptions) {
  const { file, storage, secrets, address, signal } = options;
  checkIsNew(file);
  await checkHasCluster(db);
  const folder = await mkdtemp(`${file}.partial-`);
  try {
    for (const name of ['objects', 'home/gossip']) await mkdir(join(folder, name), { recursive: true });
    for (const [name, data] of secrets) await writeFile(join(folder, 'home', name), data, { mode: 0o600 });
    const { kept, missing } = await beginSnapshot(db, folder, options);
    const facts = { version: softwareVersion, ...(await describeSnapshot(db)), storage, ...address };
    await dumpDatabase(db, url, join(folder, dumpName), options);
    await db.query('commit');
    const names = [dumpName, ...[...secrets.keys()].map((name) => `home/${name}`), ...kept];
    await packArchive(join(folder, 'archive'), { folder, names, signal }, facts);
    // Another program may have created the file meanwhile.
    checkIsNew(file);
    await moveIntoPlace(join(folder, 'archive'), file);
    await recordBackup(db, facts.createdAt);
    return { included: kept.length, missing };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function checkIsNew(file: string): void {
  if (lstatSync(file, { throwIfNoEntry: false }))
    throw new MaintenanceError(`${file} exists already`, { hint: 'choose another name' });
  if (!existsSync(dirname(file)))
    throw new MaintenanceError(`the folder ${dirname(file)} does not exist`, {
      hint: 'create it, or choose another path',
    });
}

/**
 * Begins a transaction, and puts the objects that it sees into `folder`, where the cluster cannot collect them. If the cluster was faster,
 * it begins again: the row of an object is deleted before its bytes, so the next snapshot does not need that object.
 */
async function beginSnapshot(db: pg.Client, folder: string, { storage, signal }: BackupOptions) {
  for (let snapshots = 1; ; snapshots += 1) {
    await db.query('begin isolation level repeatable read read only');
    const objects = storage.startsWith('/') ? (await listOuterObjects(db)).filter(({ sealed }) => sealed) : [];
    const kept: string[] = [];
    for (const { key } of objects) {
      signal?.throwIfAborted();
      const name = `objects/${storageKeySchema.parse(key)}`;
      const from = join(storage, key);
      const to = join(folder, name);
      // A sealed object never changes, so a link is as good as a copy.
      if (!existsSync(to)) await link(from, to).catch(() => copyFile(from, to).catch(ignoreMissing));
      if (existsSync(to)) kept.push(name);
    }
    if (kept.length === objects.length || snapshots === snapshotsMax)
      return { kept, missing: objects.length - kept.length };
    await db.query('rollback');
  }
}

async function describeSnapshot(db: pg.Client) {
  const { rows } = await db.query<Pick<Manifest, 'createdAt' | 'migrations'>>(
    `select ${now}::float8 as "createdAt", array(select name::text from ${migrationsTable} order by id) as migrations`,
  );
  return { ...rows[0]!, ...(await describeServer(db)) };
}
