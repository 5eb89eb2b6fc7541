import { deleteOldest } from '@das/kernel';

/*
 * The stored copies whose bytes this process has just hashed and written. The cache need not read them again. Any other copy may have
 * been damaged on the disk.
 */

const copiesMax = 10_000;
/** Time after its last write for which a copy counts as fresh (ms). */
const freshMs = 600_000;

/** The facts of a file that a later write changes. */
interface FileState {
  readonly size: number;
  readonly mtimeMs: number;
}

const copies = new Map<string, { readonly sha256: string; sealed?: FileState }>();

/** Records the digest of the bytes that this process has stored under `key`. */
export function noteHashed(key: string, sha256: string): void {
  copies.set(key, { sha256 });
  deleteOldest(copies, copiesMax);
}

/** Records the state of the complete file of a copy. Has no effect if another process has hashed the bytes. */
export function noteSealed(key: string, { size, mtimeMs }: FileState): void {
  const copy = copies.get(key);
  if (copy !== undefined) copy.sealed ??= { size, mtimeMs };
}

/** Returns the digest of a fresh copy whose file has not changed. Returns it only once. */
export function takeFreshDigest(key: string, { size, mtimeMs }: FileState, now: number): string | undefined {
  const { sha256, sealed } = copies.get(key) ?? {};
  copies.delete(key);
  return sealed?.size === size && sealed.mtimeMs === mtimeMs && now - mtimeMs < freshMs ? sha256 : undefined;
}
