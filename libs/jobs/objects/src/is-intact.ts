import { createHash } from 'node:crypto';
import { InvalidBundleError, unpack } from '@das/bundles';
import { type StoredObject, limits } from '@das/contracts';
import type { ObjectStorage } from './ports/object-storage.js';

type Pages = Pick<ObjectStorage, 'get'>;
type Copy = Omit<StoredObject, 'doubted'>;

const ignored = { write: () => Promise.resolve(), close: () => Promise.resolve() };

/** Reads a whole copy, and returns whether it has its digest, its size and its number of files. @throws the faults of the storage. */
export async function isIntact(storage: Pages, copy: Copy): Promise<boolean> {
  const surplus = await storage.get(copy.key, Math.ceil(copy.bytes / limits.pageBytesMax));
  if (surplus !== undefined && surplus.length > 0) return false;
  const pages = readPages(storage, copy);
  if (copy.files !== undefined)
    return unpack(pages, copy.sha256, () => Promise.resolve(ignored)).then(
      ({ files }) => files.length === copy.files,
      (error: unknown) => {
        if (error instanceof InvalidBundleError) return false;
        throw error;
      },
    );
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const page of pages) {
    hash.update(page);
    bytes += page.length;
  }
  return bytes === copy.bytes && hash.digest('hex') === copy.sha256;
}

/** Stops at the first page that is missing or has a wrong size. */
async function* readPages(storage: Pages, { key, bytes }: Copy): AsyncGenerator<Uint8Array, void> {
  for (let at = 0; at < bytes; at += limits.pageBytesMax) {
    const page = await storage.get(key, at / limits.pageBytesMax);
    if (page?.length !== Math.min(limits.pageBytesMax, bytes - at)) return;
    yield page;
  }
}
