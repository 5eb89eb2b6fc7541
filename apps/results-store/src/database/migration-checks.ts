/* The reasons for which a results-store must not migrate or use a database. They are checked before any change. */
import { softwareVersion } from '@das/contracts';
import { StartError } from '@das/platform';
import { migrations, storeApplication, unfinishedRestore } from '@das/store-core/database';
import type { QueryRunner } from 'typeorm';

/** A migration that has run on the database. */
interface Executed {
  readonly name: string;
}

/** @throws StartError if a restore runs or was killed. The fences may then be too low, and objects may be missing. */
export async function checkNoRestore(runner: QueryRunner): Promise<void> {
  if (await runner.hasTable(unfinishedRestore.table))
    throw new StartError(unfinishedRestore.message, { hint: unfinishedRestore.hint });
}

/** @throws StartError if the database has a migration that this version does not know. This version could damage its data. */
export async function checkMigrations(executed: readonly Executed[], runner: QueryRunner): Promise<void> {
  // The newest migration comes first.
  const unknown = executed.find(({ name }) => !migrations.some((known) => known.name === name));
  if (unknown === undefined) return;
  const version = await findVersion(runner, unknown.name);
  const needed = version === undefined ? 'another version' : `version ${version}`;
  throw new StartError(
    `the database needs ${needed} of DAS Node, and this is ${softwareVersion}, which does not know the migration ${unknown.name}. Nothing was changed. Install ${version === undefined ? 'the version that last used the database' : 'that version'}, and start again`,
  );
}

/** Returns the version that has run a migration, if the database has recorded it. */
async function findVersion(runner: QueryRunner, migration: string): Promise<string | undefined> {
  const query = 'select version from migration_versions where name = $1';
  return ((await runner.query(query, [migration])) as { version: string }[])[0]?.version;
}

/**
 * A migration with `needsStop` breaks the statements of older nodes (ADR 152). Up to 0.2.0, a results-store connected without its version
 * in the name of its sessions, which is how this check recognizes one.
 * @throws StartError if such a migration is due while an older results-store is connected.
 */
export async function checkOlderNodesAreStopped(executed: readonly Executed[], runner: QueryRunner): Promise<void> {
  const isDue = migrations.some(({ name, needsStop }) => needsStop && !executed.some((done) => done.name === name));
  if (!isDue) return;
  const sessions = (await runner.query(
    `select distinct coalesce(host(client_addr), 'the machine of the database') as address
     from pg_stat_activity
     where datname = current_database() and application_name = $1`,
    [storeApplication],
  )) as { address: string }[];
  if (sessions.length === 0) return;
  const addresses = sessions.map(({ address }) => address).join(', ');
  throw new StartError(
    `version ${softwareVersion} must convert the database, but an older node still uses it from ${addresses}`,
    {
      hint: 'nothing was changed; run `das down` on every machine of the cluster, install this version there, and start again',
    },
  );
}
