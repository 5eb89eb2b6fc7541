import type { ObjectDigest } from '@das/contracts';

/**
 * Stores the bytes of objects. Each copy of an object has a random key, and its pages are numbered from 0. Only the results-store uses this
 * interface, because only the results-store knows the names and sizes of the objects. Adapters: folder, S3, and Postgres
 * (apps/results-store).
 * @throws Fault OBJECTS_FULL if no space is left; OBJECTS_UNAVAILABLE if the storage does not reply. After OBJECTS_UNAVAILABLE, the call
 * can be repeated.
 */
export interface ObjectStorage {
  /** Stores a page of at most `limits.pageBytesMax`. Can be repeated. Several pages can be stored at the same time. The caller reuses `bytes` afterwards. */
  put(key: string, page: number, bytes: Uint8Array): Promise<void>;
  /** Returns undefined if the page is not stored. */
  get(key: string, page: number): Promise<Uint8Array | undefined>;
  /** Deletes all pages. Can be repeated. */
  delete(key: string): Promise<void>;
  /** Makes all pages durable. Called once, after the last `put`. Omitted if `put` already does this. */
  seal?(key: string): Promise<void>;
  /** Completes an upload, and hashes it. Returns undefined for an unknown key. Only a folder has it. Can be repeated at no cost. */
  hash?(key: string): Promise<ObjectDigest | undefined>;
}
