import type { StoredObject } from '@das/contracts';
import { type ObjectStorage, isIntact } from '@das/objects';
import type { Query } from '../database/database.service.js';
import { sql } from '../database/sql.js';
import type { ObjectEntity } from './object.entity.js';

/** The running checks. A large copy takes longer than a request, so the repetitions of the request share one check. */
const checks = new Map<string, Promise<boolean>>();

/** Returns whether a copy has the bytes that its name promises. @throws the faults of the storage. */
function checkCopy(storage: ObjectStorage, copy: StoredObject): Promise<boolean> {
  const id = JSON.stringify(copy);
  const check = checks.get(id) ?? isIntact(storage, copy).finally(() => checks.delete(id));
  checks.set(id, check);
  return check;
}

/** Like {@link checkCopy}, but a folder does not read an upload again that it has just hashed. */
export async function checkUpload(storage: ObjectStorage, copy: StoredObject): Promise<boolean> {
  const digest = await storage.hash?.(copy.key);
  return digest === undefined ? checkCopy(storage, copy) : digest.sha256 === copy.sha256 && digest.bytes === copy.bytes;
}

/**
 * Reads the doubted copies of an object, and returns the keys of the damaged ones. The others are no longer doubted. Each worker can doubt
 * a copy, so a report alone must not cause a replacement.
 */
export async function findDamaged(query: Query, storage: ObjectStorage, sha256: string): Promise<Set<string>> {
  const doubted = await query<Pick<ObjectEntity, 'key' | 'bytes' | 'files'>>(
    sql`select key, bytes, files from objects where sha256 = ${sha256} and sealed and doubted`,
  );
  const damaged = new Set<string>();
  for (const { key, bytes, files } of doubted) {
    const copy = { key, sha256, bytes: bytes ?? 0, files: files ?? undefined };
    if (await checkCopy(storage, copy)) await query(sql`update objects set doubted = false where key = ${key}`);
    else damaged.add(key);
  }
  return damaged;
}
