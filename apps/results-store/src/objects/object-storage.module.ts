import { type ObjectDigest, parsePolicy } from '@das/contracts';
import { FolderObjectStorage, type ObjectStorage, S3ObjectStorage, parseS3Url } from '@das/objects';
import type { Clock } from '@das/kernel';
import type { Env, Logger } from '@das/platform';
import type { StoreConfig } from '../config.js';
import { connectDatabase } from '../database/connect.js';
import { Database } from '../database/database.service.js';
import { BlobObjectStorage } from './blob-storage.js';
import { PolicyTable } from '../policies/policies.repository.js';
import { PostgresResultStore } from '../operations/postgres-result-store.js';

/**
 * Stores new objects in the storage that DAS_OBJECTS names. Also finds objects in the storage that was used before this setting was
 * changed.
 */
class StorageWithEarlier implements ObjectStorage {
  constructor(
    private readonly chosen: ObjectStorage,
    private readonly earlier: ObjectStorage,
  ) {}

  put(key: string, page: number, bytes: Uint8Array): Promise<void> {
    return this.chosen.put(key, page, bytes);
  }

  async get(key: string, page: number): Promise<Uint8Array | undefined> {
    return (await this.chosen.get(key, page)) ?? this.earlier.get(key, page);
  }

  async delete(key: string): Promise<void> {
    await this.chosen.delete(key);
    await this.earlier.delete(key);
  }

  async seal(key: string): Promise<void> {
    await this.chosen.seal?.(key);
  }

  async hash(key: string): Promise<ObjectDigest | undefined> {
    return this.chosen.hash?.(key);
  }
}

/**
 * Connects to the database, migrates it and opens the store. The S3 endpoint is read from `env`.
 * @throws StartError or Fault STORE_UNAVAILABLE, after all connections were closed.
 */
export async function openStore(
  config: StoreConfig,
  clock: Clock,
  log: Pick<Logger, 'warn'>,
  env: Env = {},
  connect = connectDatabase,
): Promise<PostgresResultStore> {
  const { dataSource, pool } = await connect(config, clock, log);
  const db = new Database(pool, clock, dataSource);
  try {
    const store = new PostgresResultStore(db, openStorage(config, db, clock, env), () => dataSource.destroy());
    for (const name of await store.policies.initialize(config.DAS_INITIAL_CONFIG))
      log.warn({}, `${name} in DAS_INITIAL_CONFIG has no effect after the first start; use das config set ${name}`);
    return store;
  } catch (thrown) {
    await dataSource.destroy();
    throw thrown;
  }
}

/** Returns the storage for objects, or undefined if this node has no access to it. */
function openStorage(
  { DAS_OBJECTS: where }: StoreConfig,
  db: Database,
  clock: Clock,
  env: Env,
): ObjectStorage | undefined {
  const policies = new PolicyTable(db);
  const blobs = new BlobObjectStorage(db, clock, async () => parsePolicy(await policies.read(), 'objects-size'));
  if (where === 'postgres') return blobs;
  if (where === 'remote') return undefined;
  const bucket = parseS3Url(where);
  const endpoint = env['AWS_ENDPOINT_URL_S3'] ?? env['AWS_ENDPOINT_URL'];
  const chosen = bucket === undefined ? new FolderObjectStorage(where) : new S3ObjectStorage({ ...bucket, endpoint });
  return new StorageWithEarlier(chosen, blobs);
}
