import { softwareVersion } from '@das/contracts';
import type pg from 'pg';
import { type Migration, migrationsTable, now } from '../database/migrations.js';
import { BackupError } from './archive.js';
import { type Contents, contentsSchema } from './manifest.js';
import { listTables } from './session.js';

/** Describes the tables of any version. Call it in the transaction that reads their rows. @throws BackupError if they do not exist. */
export async function readContents(db: pg.Client): Promise<Contents> {
  const tables = await listTables(db);
  if (!tables.some(({ name }) => name === migrationsTable))
    throw new BackupError('the database has no tables of DAS Node', { hint: 'check --home and DAS_DATABASE_URL' });
  const { rows } = await db.query<object>(
    `select ${now}::float8 as "createdAt", current_setting('server_version') as postgres,
       array(select name::text from ${migrationsTable} order by id) as migrations,
       array(select json_build_object('name', sequencename, 'value', last_value::text) from pg_sequences
         where schemaname = current_schema() and last_value is not null) as sequences`,
  );
  return contentsSchema.parse({ ...rows[0], tables });
}

/** Returns true if the migrations with these names are the first ones of `known`. */
export const areKnown = (names: readonly string[], known: readonly Migration[]): boolean =>
  names.every((name, index) => known[index]?.name === name);

/** Creates the empty tables that these migrations give. @throws BackupError if the database has tables. */
export async function createTables(db: pg.Client, applied: readonly Migration[]): Promise<void> {
  const [used] = await listTables(db);
  if (used !== undefined)
    throw new BackupError(`the database is in use: it has the table ${used.name}`, {
      hint: 'nothing was restored; set DAS_DATABASE_URL to an empty database, on which no node has started',
    });
  await db.query(
    `create table ${migrationsTable} (id serial primary key, "timestamp" bigint not null, name varchar not null)`,
  );
  await migrate(db, applied);
  // Migrations insert some rows, which the source also has.
  await db.query(`truncate ${(await listTables(db)).map(({ name }) => `"${name}"`).join()}`);
}

/** Runs migrations and records them as a results-store does. */
export async function migrate(db: pg.Client, pending: readonly Migration[]): Promise<void> {
  for (const { name, statements } of pending) {
    for (const statement of statements) await db.query(statement);
    await db.query(`insert into ${migrationsTable} ("timestamp", name) values ($1, $2)`, [name.slice(-13), name]);
    await db.query('insert into migration_versions values ($1, $2)', [name, softwareVersion]);
  }
}

/** Gives the sequences the values that they have in the source. */
export async function setSequences(db: pg.Client, { sequences }: Contents): Promise<void> {
  for (const { name, value } of sequences) await db.query('select setval($1, $2)', [name, value]);
}
