/* The reasons for which a results-store must not migrate or use a database. They are checked before any change. */
import { softwareVersion } from '@das/contracts';
import { StartError } from '@das/platform';
import { describeOldTables, isBeforeOldestRelease, migrations, unfinishedRestore } from '@das/store-core/database';
import type { QueryRunner, Migration } from 'typeorm';

/** @throws StartError if a restore runs or was killed. The fences may then be too low, and objects may be missing. */
export async function checkNoRestore(runner: QueryRunner): Promise<void> {
  if (await runner.hasTable(unfinishedRestore.table))
    throw new StartError(unfinishedRestore.message, { hint: unfinishedRestore.hint });
}

/** @throws StartError if the database has a migration that this version does not know, or is too old. This version could damage its data. */
export async function checkMigrations(executed: readonly Migration[], runner: QueryRunner): Promise<void> {
  // The newest migration comes first.
  const unknown = executed.find(({ name }) => !migrations.some((known) => known.name === name));
  if (unknown !== undefined) {
    const version = await findVersion(runner, unknown.name);
    const needed = version === undefined ? 'another version' : `version ${version}`;
    throw new StartError(
      `the database needs ${needed} of DAS Node, and this is ${softwareVersion}, which does not know the migration ${unknown.name}. Nothing was changed. Install ${version === undefined ? 'the version that last used the database' : 'that version'}, and start again`,
    );
  }
  if (isBeforeOldestRelease(executed.map(({ name }) => name))) {
    const { message, hint } = describeOldTables('the database');
    throw new StartError(message, { hint });
  }
}

/** Returns the version that has run a migration, if the database has recorded it. */
async function findVersion(runner: QueryRunner, migration: string): Promise<string | undefined> {
  const query = 'select version from migration_versions where name = $1';
  return ((await runner.query(query, [migration])) as { version: string }[])[0]?.version;
}
