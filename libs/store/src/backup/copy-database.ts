import { pipeline } from 'node:stream/promises';
import type pg from 'pg';
import copyStreams from 'pg-copy-streams';
import { migrations } from '../database/migrations.js';
import { BackupError } from './archive.js';
import { formatTable } from './manifest.js';
import { areKnown, createTables, readContents, setSequences } from './schema.js';
import { listTables } from './session.js';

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
