import { type ObjectDigest, parsePolicy } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { FolderObjectStorage, type ObjectStorage, S3ObjectStorage, parseS3Url } from '@das/objects';
import { CLOCK, ENVIRONMENT, type Env } from '@das/platform';
import { Module } from '@nestjs/common';
import { type StoreConfig, StoreSettings } from '../config.js';
import { Database } from '../database/database.service.js';
import { PoliciesModule } from '../policies/policies.module.js';
import { PoliciesRepository } from '../policies/policies.repository.js';
import { BlobObjectStorage } from './blob-storage.js';

/** Injection token for the {@link ObjectStorage}. Its value is null with DAS_OBJECTS=remote. */
export const OBJECT_STORAGE = Symbol('ObjectStorage');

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

/** Returns the storage for objects, or null if this node has no access to it. The S3 endpoint is read from `env`. */
function openStorage(
  { DAS_OBJECTS: where }: StoreConfig,
  db: Database,
  policies: PoliciesRepository,
  clock: Clock,
  env: Env,
): ObjectStorage | null {
  const blobs = new BlobObjectStorage(db, clock, async () => parsePolicy(await policies.read(), 'objects-size'));
  if (where === 'postgres') return blobs;
  if (where === 'remote') return null;
  const bucket = parseS3Url(where);
  const endpoint = env['AWS_ENDPOINT_URL_S3'] ?? env['AWS_ENDPOINT_URL'];
  const chosen = bucket === undefined ? new FolderObjectStorage(where) : new S3ObjectStorage({ ...bucket, endpoint });
  return new StorageWithEarlier(chosen, blobs);
}

/** Provides the storage that DAS_OBJECTS names. */
@Module({
  imports: [PoliciesModule],
  providers: [
    {
      provide: OBJECT_STORAGE,
      useFactory: openStorage,
      inject: [StoreSettings, Database, PoliciesRepository, CLOCK, ENVIRONMENT],
    },
  ],
  exports: [OBJECT_STORAGE],
})
export class ObjectStorageModule {}
