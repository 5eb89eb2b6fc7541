import type { Clock } from '@das/kernel';
import { SystemClock, loadConfig } from '@das/platform';
import { type ResultStore, storeOperationNames, storeOperations } from '@das/store-core/testing';
import { databasePerTest } from '@das/testing';
import type { Type } from '@nestjs/common';
import { TokensRepository } from '../access/tokens.repository.js';
import { storeConfig } from '../config.js';
import { Database } from '../database/database.service.js';
import { RetentionService } from '../retention/retention.service.js';
import { connectPatiently, startTestApp } from './test-app.js';

/** Starts the service, and gives it the methods of {@link ResultStore} for the contract suite. @internal */
export async function openTestStore(...settings: Parameters<typeof startTestApp>) {
  const { app, request } = await startTestApp(...settings);
  const methods = storeOperationNames.map((name) => [
    name,
    (body: unknown, raw?: Uint8Array) => request<unknown, unknown>(storeOperations[name].operation, body, raw),
  ]);
  return {
    ...(Object.fromEntries(methods) as ResultStore),
    request,
    get: <Provider>(type: Type<Provider>): Provider => app.get(type),
    deleteOld: (keptMs: number, stop?: AbortSignal) => app.get(RetentionService).deleteOld(keptMs, stop),
    setClusterToken: (hash: string) => app.get(TokensRepository).setClusterToken(hash),
    close: () => app.close(),
  };
}

/** @internal */
export type TestStore = Awaited<ReturnType<typeof openTestStore>>;

/** Opens a store instance for the database of a test. @internal */
export function testStore(
  url: string,
  clock: Clock = new SystemClock(),
  pool = 4,
  objects = 'postgres',
): Promise<TestStore> {
  return openTestStore({ DAS_DATABASE_URL: url, DAS_DATABASE_POOL: `${pool}`, DAS_OBJECTS: objects }, { clock });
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
