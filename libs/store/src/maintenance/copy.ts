import { createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { limits, storageKeySchema } from '@das/contracts';
import type pg from 'pg';
import copyStreams from 'pg-copy-streams';
import { migrations } from '../database/migrations.js';
import { BackupError } from './archive.js';
import { formatTable } from './manifest.js';
import { areKnown, createTables, readContents, setSequences } from './schema.js';
import { listOuterObjects, listTables } from './session.js';

/**
 * Copies all tables into an empty database, whose Postgres may have another major version. Unlike a restore, it changes no row and runs no
 * newer migration.
 * @throws BackupError; errors of the databases. The target stays empty then.
 */
export async function copyDatabase(from: pg.Client, to: pg.Client, signal?: AbortSignal): Promise<void> {
  await from.query('begin isolation level repeatable read read only');
  if ((await listTables(from)).length === 0) return;
  const contents = await readContents(from);
  if (!areKnown(contents.migrations, migrations))
    throw new BackupError('the database has tables that this version of DAS Node does not know');
  await to.query('begin');
  await createTables(to, migrations.slice(0, contents.migrations.length));
  for (const table of contents.tables.map(formatTable)) {
    const rows = from.query(copyStreams.to(`copy ${table} to stdout (format binary)`));
    await pipeline(rows, to.query(copyStreams.from(`copy ${table} from stdin (format binary)`)), { signal });
  }
  await setSequences(to, contents);
  await to.query('commit');
}

/** Copies the objects of a stopped cluster from a folder into its database, in one transaction. Returns their number. It can be repeated. */
export async function copyObjectsIntoDatabase(db: pg.Client, folder: string): Promise<number> {
  if (!(await listTables(db)).some(({ name }) => name === 'objects')) return 0;
  let copied = 0;
  await db.query('begin');
  for await (const { key } of listOuterObjects(db)) {
    const file = join(folder, storageKeySchema.parse(key));
    if (!existsSync(file)) continue;
    let page = 0;
    for await (const data of createReadStream(file, { highWaterMark: limits.pageBytesMax }))
      await db.query('insert into blobs (digest, chunk, data) values ($1, $2, $3)', [key, page++, data]);
    copied += 1;
  }
  await db.query('commit');
  return copied;
}
