import type { Clock } from '@das/kernel';
import { SystemClock, loadConfig } from '@das/platform';
import { databasePerTest } from '@das/testing';
import { connectDatabase } from '../database/connect.js';
import { Database } from '../database/database.service.js';
import { storeConfig } from '../config.js';
import { openStore } from '../objects/object-storage.module.js';
import type { PostgresResultStore } from '../operations/postgres-result-store.js';

/** These tests do not repeat a request as the clients of a store do, so a stall must not end the wait for a connection. */
const connectPatiently: typeof connectDatabase = async (...settings) => {
  const connected = await connectDatabase(...settings);
  connected.pool.options.connectionTimeoutMillis = 30_000;
  return connected;
};

/** Opens a store instance for the database of a test. @internal */
export function testStore(
  url: string,
  clock: Clock = new SystemClock(),
  pool = 4,
  objects = 'postgres',
): Promise<PostgresResultStore> {
  const config = loadConfig(storeConfig, { DAS_DATABASE_URL: url, DAS_DATABASE_POOL: `${pool}`, DAS_OBJECTS: objects });
  return openStore(config, clock, { warn: () => undefined }, {}, connectPatiently);
}

/** Creates a database with the tables of the store for each test. @internal */
export const storeDatabasePerTest = () => databasePerTest(async (url) => (await testStore(url)).close());

/** Opens the database of a test without a store. The caller must destroy the data source. @internal */
export async function openTestDatabase(url: string) {
  const clock = new SystemClock();
  const config = loadConfig(storeConfig, { DAS_DATABASE_URL: url });
  const { dataSource, pool } = await connectPatiently(config, clock, { warn: () => undefined });
  return { db: new Database(pool, clock, dataSource), dataSource };
}
