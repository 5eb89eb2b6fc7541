import { createWriteStream, existsSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { softwareVersion } from '@das/contracts';
import { moveIntoPlace } from '@das/durable';
import { ignoreMissing } from '@das/kernel';
import type pg from 'pg';
import copyStreams from 'pg-copy-streams';
import { BackupError, type Entry, packEntries, splitStream } from './archive.js';
import { type Manifest, backupFormat, formatTable, manifestName } from './manifest.js';
import { readContents } from './schema.js';
import { listOuterObjects, recordBackup } from './session.js';

export interface BackupOptions {
  readonly file: string;
  /** DAS_OBJECTS of the cluster. Objects are copied only from a folder. */
  readonly storage: string;
  /** Whether the objects of ended jobs are included too. */
  readonly allObjects: boolean;
  /** The contents of secret files, by their path in the home. */
  readonly secrets: ReadonlyMap<string, Buffer>;
  /** Joined machines and logins find a restored cluster only at this address. */
  readonly address?: Pick<Manifest, 'natsPort' | 'restPorts' | 'reach'>;
  readonly signal?: AbortSignal;
}

/** The numbers of objects that a backup has included, has omitted as requested, and has not found. */
export type ObjectCounts = Record<'included' | 'omitted' | 'missing', number>;

/**
 * Writes one snapshot of all tables to a new file (0600). The file gets its name only when it is complete.
 * The tables may come from any earlier release, so every statement here must work on all of them.
 * @throws BackupError; errors of the database and of the file system.
 */
export async function writeBackup(db: pg.Client, options: BackupOptions): Promise<ObjectCounts> {
  const { file, storage, address, signal } = options;
  if (existsSync(file)) throw new BackupError(`${file} exists already`, { hint: 'choose another name' });
  if (!existsSync(dirname(file)))
    throw new BackupError(`the folder ${dirname(file)} does not exist`, { hint: 'create it, or choose another path' });
  await db.query('begin isolation level repeatable read read only');
  const origin = { format: backupFormat, version: softwareVersion };
  const manifest = { ...origin, ...(await readContents(db)), storage, ...address };
  const counts = { included: 0, omitted: 0, missing: 0 };
  const partial = `${file}.${process.pid}.partial`;
  try {
    const output = createWriteStream(partial, { flags: 'wx', mode: 0o600 });
    // Most data is compressed already, so a higher level gains little.
    const gzip = createGzip({ level: 1 });
    await pipeline(packEntries(listEntries(db, manifest, options, counts)), gzip, output, { signal });
    await db.query('commit');
    await moveIntoPlace(partial, file);
  } finally {
    await rm(partial, { force: true });
  }
  await recordBackup(db, manifest.createdAt);
  return counts;
}

async function* listEntries(
  db: pg.Client,
  manifest: Manifest,
  { storage, allObjects, secrets }: BackupOptions,
  counts: ObjectCounts,
): AsyncGenerator<Entry> {
  yield { name: manifestName, data: Buffer.from(JSON.stringify(manifest, undefined, 2)) };
  for (const [path, data] of secrets) yield { name: `home/${path}`, data };
  for (const table of manifest.tables) {
    const rows = db.query(copyStreams.to(`copy ${formatTable(table)} to stdout (format binary)`));
    yield* splitStream(`tables/${table.name}`, rows);
  }
  if (!storage.startsWith('/')) return;
  for await (const { key, sealed, isNeeded } of listOuterObjects(db)) {
    if (!sealed) continue;
    const isWanted = allObjects || isNeeded;
    const handle = isWanted ? await open(join(storage, key)).catch(ignoreMissing) : undefined;
    if (handle) yield* splitStream(`objects/${key}`, handle.createReadStream());
    counts[handle ? 'included' : isWanted ? 'missing' : 'omitted'] += 1;
  }
}
