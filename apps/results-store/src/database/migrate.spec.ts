// @tier ci
import { SystemClock, loadConfig } from '@das/platform';
import pg from 'pg';
import { storeConfig } from '../config.js';
import { storeDatabasePerTest } from '../testing/test-store.js';
import { connectDatabase } from './connect.js';

const postgres = storeDatabasePerTest();

async function start(warn: (fields: object, text: string) => void = () => undefined): Promise<void> {
  const config = loadConfig(storeConfig, { DAS_DATABASE_URL: postgres.url });
  await (await connectDatabase(config, new SystemClock(), { warn })).dataSource.destroy();
}

/** Makes a migration due that adds a column to `jobs`. */
async function forgetMigration(): Promise<void> {
  await postgres.sql('alter table jobs drop column deleted_retry');
  for (const table of ['das_migrations', 'migration_versions'])
    await postgres.sql(`delete from ${table} where name like 'DeletedRetries%'`);
}

it('waits for a backup without blocking other sessions, names it, and has no limit of time', async () => {
  await forgetMigration();
  await postgres.sql(
    `alter table migration_versions add column setting text default current_setting('statement_timeout')`,
  );
  const backup = new pg.Client({ connectionString: postgres.url, application_name: 'pg_dump' });
  await backup.connect();
  await backup.query('begin; select from jobs');
  const reported = Promise.withResolvers<string>();
  const starting = [1, 2].map(() => start((_, text) => text.includes('a lock') && reported.resolve(text)));
  try {
    expect(await reported.promise).toMatch(/waits for a lock, and tries again; .* \(pg_dump\)$/);
    expect(await postgres.sql('select from jobs')).toEqual([]);
  } finally {
    await backup.end();
    await Promise.all(starting);
  }
  const recorded = await postgres.sql(`select setting from migration_versions where name like 'DeletedRetries%'`);
  expect(recorded).toEqual([{ setting: '0' }]);
});

it('does not blame the connection for a migration that fails', async () => {
  await forgetMigration();
  await postgres.sql('alter table jobs add column deleted_retry text');
  await expect(start()).rejects.toThrow(/^cannot migrate the database .*"deleted_retry" .* already exists/);
});
