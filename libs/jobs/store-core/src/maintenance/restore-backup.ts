import { createReadStream, existsSync, statSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { natsKeySchema } from '@das/contracts';
import { replaceFile } from '@das/atomic-fs';
import type pg from 'pg';
import { unfinishedRestore } from '../database/migrations.js';
import { readArchive } from './archive.js';
import { type Manifest, dumpName } from './manifest.js';
import { markRestored } from './mark-restored.js';
import { type ToolOptions, restoreDatabase } from './postgres-tools.js';
import { MaintenanceError, describeServer, listOuterObjects, listTables, recordBackup } from './session.js';

/** NATS keeps the revocations of this many temporary nodes. */
const temporaryKeysMax = 5_000;

/** Reads a whole backup, and writes nothing. @throws MaintenanceError if the file is damaged, or if this version cannot restore it. */
export async function checkBackup(file: string): Promise<Manifest> {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined)
    throw new MaintenanceError(`there is no file ${file}`, { hint: 'nothing was restored; check the path' });
  if (!stats.isFile())
    throw new MaintenanceError(`${file} is not a regular file`, {
      hint: 'nothing was restored; a backup is read twice, so name its file instead of a pipe or a folder',
    });
  return readArchive(file);
}

export interface RestoreOptions extends ToolOptions {
  readonly file: string;
  /** An existing folder. */
  readonly home: string;
  /** DAS_OBJECTS of the new cluster. */
  readonly storage: string;
  /** Runs when all tables and files are back, while nodes still refuse the database. If it throws, the restore is undone. */
  readonly finish?: () => Promise<void>;
}

/**
 * Restores a backup, and returns the number of objects that are neither in it nor in the storage. The next start runs newer migrations,
 * so every statement here must work on the tables of 0.3.0 and of all later releases.
 * @throws MaintenanceError. After any error, the database has no new tables, and the new files are removed. After a kill, nodes
 * refuse the database.
 */
export async function restoreBackup(db: pg.Client, url: string, options: RestoreOptions): Promise<{ lost: number }> {
  await markDatabase(db);
  const created = new Set<string>();
  try {
    const lost = await unpackAndLoad(db, url, options, created);
    await options.finish?.();
    await db.query(`drop table ${unfinishedRestore.table}`);
    return { lost };
  } catch (thrown) {
    for (const path of created) await rm(path, { recursive: true, force: true });
    // The database had no table before. With one statement, the mark does not disappear before the other tables.
    await db.query(`drop table ${(await listTables(db)).join()} cascade`);
    throw thrown;
  }
}

/** @throws MaintenanceError with this hint if the database has a table. */
export async function checkDatabaseIsEmpty(db: pg.Client, hint: string): Promise<void> {
  const [used] = await listTables(db);
  if (used !== undefined) throw new MaintenanceError(`the database is in use: it has the table ${used}`, { hint });
}

/** The mark keeps nodes and a second restore away. pg_restore commits on its own, even after a kill of this process. */
async function markDatabase(db: pg.Client): Promise<void> {
  const hint = 'nothing was restored; set DAS_DATABASE_URL to an empty database, on which no node has started';
  await checkDatabaseIsEmpty(db, hint);
  await db.query(`create table ${unfinishedRestore.table} ()`);
}

async function checkServer(db: pg.Client, source: Manifest): Promise<void> {
  const { postgres, schema } = await describeServer(db);
  if (postgres < source.postgres)
    throw new MaintenanceError(`the backup needs Postgres ${source.postgres} or newer, and this is ${postgres}`, {
      hint: 'nothing was restored; set DAS_PG_BIN to the programs of such a version, or DAS_DATABASE_URL to its server',
    });
  if (schema !== source.schema)
    throw new MaintenanceError(`the backup needs the schema ${JSON.stringify(source.schema)}, and not ${schema}`, {
      hint: 'nothing was restored; create that schema, and make it the search_path of the database user',
    });
}

type Unpacked = RestoreOptions & { readonly folder: string; readonly manifest: Manifest };

/** Adds each new path to `created`, and returns the number of lost objects. */
async function unpackAndLoad(db: pg.Client, url: string, options: RestoreOptions, created: Set<string>) {
  const folder = await mkdtemp(join(options.home, 'restore-'));
  try {
    const manifest = await readArchive(options.file, folder, options.signal);
    await checkServer(db, manifest);
    await restoreDatabase(db, url, join(folder, dumpName), options);
    await placeFiles({ ...options, folder, manifest }, created);
    await markRestored(db);
    await restoreRevocations(db, options.home, created);
    await recordBackup(db, manifest.createdAt);
    return manifest.storage.startsWith('/') ? await forgetLostObjects(db, options.storage) : 0;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function placeFiles({ folder, manifest, home, storage, signal }: Unpacked, created: Set<string>): Promise<void> {
  for (const { name } of manifest.files) {
    signal?.throwIfAborted();
    const from = join(folder, name);
    const object = join(storage, basename(name));
    if (name.startsWith('home/'))
      await restoreFile(join(home, name.slice('home/'.length)), readLazily(from), 0o600, created);
    // A key names one content forever. So a file that exists is the same object, or an incomplete copy of it.
    if (name.startsWith('objects/') && storage.startsWith('/'))
      await (existsSync(object)
        ? replaceFile(object, readLazily(from), 0o444)
        : restoreFile(object, readLazily(from), 0o444, created));
    await rm(from);
  }
}

/** A stream that is opened and never read would keep its descriptor. */
async function* readLazily(path: string): AsyncGenerator<Buffer> {
  yield* createReadStream(path);
}

/**
 * A new NATS server knows no revocations. It starts with those of the keys in `nats/revoked`. The keys of temporary nodes count as valid
 * again, so the running cluster repeats their revocation.
 */
async function restoreRevocations(db: pg.Client, home: string, created: Set<string>): Promise<void> {
  const { rows } = await db.query<{ key: string }>(
    `select nats_key as key from nodes where removed_at is not null and temporary is null
     union select nats_key from tokens where revoked_at is not null and nats_key is not null`,
  );
  for (const { key } of rows)
    await restoreFile(join(home, 'nats/revoked', natsKeySchema.parse(key)), '', 0o600, created);
  await db.query(`update nodes set temporary = 'valid' where nats_key in (
    select nats_key from nodes where temporary = 'revoked' order by removed_at desc limit ${temporaryKeysMax})`);
}

async function restoreFile(path: string, data: AsyncIterable<Buffer> | string, mode: number, created: Set<string>) {
  if (existsSync(path)) throw new MaintenanceError(`${path} exists already`, { hint: 'choose another --home' });
  created.add((await mkdir(dirname(path), { recursive: true, mode: 0o700 })) ?? path);
  await replaceFile(path, data, mode);
}

/** Deletes the rows of objects without bytes. Otherwise clients would never upload these objects again. */
async function forgetLostObjects(db: pg.Client, folder: string): Promise<number> {
  const lost = (await listOuterObjects(db)).filter(({ key }) => !existsSync(join(folder, key)));
  await db.query('delete from objects where key = any($1)', [lost.map(({ key }) => key)]);
  return lost.filter(({ sealed }) => sealed).length;
}
