import { BlobEntity } from '../entities.js';
import { decompress } from '../database/compression.js';
import type { StoreOperation } from './operation.js';

/** Reads one chunk of a script. */
export const readBlob: StoreOperation<'readBlob'> = async (db, { digest, chunk }) => {
  const [chunks, blob] = await db.useEntities(async (entities) => [
    await entities.countBy(BlobEntity, { digest }),
    await entities.findOneBy(BlobEntity, { digest, chunk }),
  ]);
  return { body: { found: blob !== null, chunks }, raw: blob === null ? new Uint8Array() : await decompress(blob) };
};
