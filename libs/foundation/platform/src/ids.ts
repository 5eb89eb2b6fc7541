import { randomBytes, randomFillSync, randomUUID } from 'node:crypto';

const idBytes = 16;
/** Random bytes for many IDs. One system call fills this buffer, because a system call for each ID would be several times slower. */
const pool = Buffer.alloc(idBytes * 256);
let used = pool.length;

/** Creates a random ID: 128 bits as 22 characters of `[A-Za-z0-9_-]`, which are valid in a subject token. */
export function createId(): string {
  if (used === pool.length) {
    randomFillSync(pool);
    used = 0;
  }
  used += idBytes;
  return pool.toString('base64url', used - idBytes, used);
}

/** Creates a random UUID, for IDs that other systems store. */
export const createUuid = (): string => randomUUID();

/** Creates a random secret. */
export const createRandomKey = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
