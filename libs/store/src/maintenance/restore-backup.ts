import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { natsKeySchema, softwareVersion } from '@das/contracts';
import { replaceFile } from '@das/durable';
import type pg from 'pg';
import copyStreams from 'pg-copy-streams';
import type { z } from 'zod';
import { migrations } from '../database/migrations.js';
import { BackupError, type Entry, createDamageError, readEntries } from './archive.js';
import {
  type Manifest,
  backupFormat,
  entryNames,
  formatTable,
  manifestName,
  manifestSchema,
  originSchema,
} from './manifest.js';
import { areKnown, createTables, migrate, setSequences } from './schema.js';
import { listOuterObjects, recordBackup } from './session.js';

/** More than the number of fences that a cluster gives between two backups. */
const fenceStep = 1_000_000;
/** NATS keeps the revocations of this many temporary nodes. */
const temporaryKeysMax = 5_000;

/** Reads a whole backup, and writes nothing. @throws BackupError if the file is damaged, or if this version cannot restore it. */
export async function checkBackup(file: string, known = migrations): Promise<Manifest> {
  if (!existsSync(file))
    throw new BackupError(`there is no file ${file}`, { hint: 'nothing was restored; check the path' });
  let first: Entry | undefined;
  let stranger: string | undefined;
  for await (const entry of readEntries(file))
    if (first === undefined) first = entry;
    else if (!Object.values(entryNames).some((pattern) => pattern.test(entry.name))) stranger ??= entry.name;
  // A newer version may write other fields and entries. They are no damage, so the version is checked first.
  const origin = parseManifest(file, first, originSchema);
  if (origin.format !== backupFormat || !areKnown(origin.migrations, known))
    throw new BackupError(`${file} has a format or tables that DAS Node ${softwareVersion} does not know`, {
      hint: `nothing was restored; install version ${origin.version}, which wrote it, or a newer one`,
    });
  if (stranger !== undefined) throw createDamageError(file, `it contains ${JSON.stringify(stranger)}`);
  return parseManifest(file, first, manifestSchema);
}

function parseManifest<T>(file: string, entry: Entry | undefined, schema: z.ZodType<T>): T {
  try {
    return schema.parse(entry?.name === manifestName && JSON.parse(entry.data.toString()));
  } catch {
    throw createDamageError(file, 'it has no valid manifest');
  }
}

export interface RestoreOptions {
  readonly file: string;
  /** The result of {@link checkBackup}. */
  readonly manifest: Manifest;
  readonly home: string;
  /** DAS_OBJECTS of the new cluster. */
  readonly storage: string;
  readonly signal?: AbortSignal;
}

/**
 * Restores a backup and runs the newer ones of the `known` migrations, in one transaction. Returns the numbers of objects that are
 * neither in the backup nor in the storage: all of them, and those that unfinished jobs need.
 * @throws BackupError if the database has tables. After any error, the database is unchanged and the new files are removed.
 */
export async function restoreBackup(
  db: pg.Client,
  options: RestoreOptions,
  known = migrations,
): Promise<{ lost: number; needed: number }> {
  const { manifest, storage } = options;
  await db.query('begin');
  await createTables(db, known.slice(0, manifest.migrations.length));
  const created = new Set<string>();
  try {
    await loadEntries(db, options, created);
    await setSequences(db, manifest);
    // The later steps are written for the current tables.
    await migrate(db, known.slice(manifest.migrations.length));
    await raiseFences(db);
    await restoreRevocations(db, options.home, created);
    await recordBackup(db, manifest.createdAt);
    const counts = manifest.storage.startsWith('/') ? await forgetLostObjects(db, storage) : { lost: 0, needed: 0 };
    await db.query('commit');
    return counts;
  } catch (thrown) {
    for (const path of created) await rm(path, { recursive: true, force: true });
    throw thrown;
  }
}

async function loadEntries(db: pg.Client, options: RestoreOptions, created: Set<string>): Promise<void> {
  const entries = readEntries(options.file);
  let next = await entries.next();
  /** Returns the data of the entry `<name>/0` and of its successors. */
  async function* readGroup(name: string): AsyncGenerator<Buffer> {
    do {
      options.signal?.throwIfAborted();
      yield (next.value as Entry).data;
      next = await entries.next();
    } while (!next.done && next.value.name.startsWith(`${name}/`));
  }
  for (next = await entries.next(); !next.done;) {
    const { name } = next.value;
    const table = options.manifest.tables.find((known) => known.name === entryNames.table.exec(name)?.[1]);
    const [key, secret] = [entryNames.object.exec(name)?.[1], entryNames.secret.exec(name)?.[1]];
    if (table) {
      const rows = db.query(copyStreams.from(`copy ${formatTable(table)} from stdin (format binary)`));
      await pipeline(readGroup(dirname(name)), rows);
    } else if (key !== undefined && options.storage.startsWith('/')) {
      const [path, data] = [join(options.storage, key), readGroup(dirname(name))];
      // A key names one content forever, so a file that exists is the same object.
      if (existsSync(path)) while (!(await data.next()).done);
      else await restoreFile(path, data, 0o444, created);
    } else if (secret === undefined) throw createDamageError(options.file, `it contains ${JSON.stringify(name)}`);
    else await restoreFile(join(options.home, secret), readGroup(name), 0o600, created);
  }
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
  if (existsSync(path)) throw new BackupError(`${path} exists already`, { hint: 'choose another --home' });
  created.add((await mkdir(dirname(path), { recursive: true, mode: 0o700 })) ?? path);
  await replaceFile(path, data, mode);
}

/** Deletes the rows of objects without bytes. Otherwise clients would never upload these objects again. */
async function forgetLostObjects(db: pg.Client, folder: string): Promise<{ lost: number; needed: number }> {
  const counts = { lost: 0, needed: 0 };
  for await (const { key, sealed, isNeeded } of listOuterObjects(db)) {
    if (existsSync(join(folder, key))) continue;
    await db.query('delete from objects where key = $1', [key]);
    if (sealed) counts.lost += 1;
    if (sealed && isNeeded) counts.needed += 1;
  }
  return counts;
}

/** Raises the fences of all locks above those that the cluster can have given after the backup. */
export async function raiseFences(db: pg.Client): Promise<void> {
  await db.query(`with raised as (
      update fence_floor set fence = greatest(fence, (select max(fence) from user_locks)) + ${fenceStep} returning fence)
    update user_locks set fence = (select fence from raised)`);
}
