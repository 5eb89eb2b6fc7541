import { type FileHandle, open, rm } from 'node:fs/promises';
import type { Stats } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createId } from '@das/platform/basics';

/** A temporary file for a result. */
export interface FreshFile {
  readonly path: string;
  readonly handle: FileHandle;
}

const newFileMode = 0o666;
const modeBits = 0o7777;
const groupBits = 0o070;
/** With this user ID, chown(2) changes only the group. */
const sameOwner = -1;
const irreplaceable: ReadonlySet<string | undefined> = new Set(['EACCES', 'EBUSY', 'EPERM', 'EROFS', 'EXDEV']);

/**
 * Returns true if the error means that a file cannot be replaced: its folder is not writable, or the file is a mount point. The file itself
 * may still be writable.
 */
export const cannotReplaceFile = (thrown: unknown): boolean =>
  irreplaceable.has((thrown as NodeJS.ErrnoException).code);

/**
 * Creates a temporary file for the new content of `path`, in the same folder. If an existing file cannot be replaced, the temporary file is
 * in the system's temporary folder.
 */
export async function createFreshFile(path: string, before: Stats | undefined): Promise<FreshFile> {
  if (before === undefined) return create(dirname(path), newFileMode);
  const fresh = await create(dirname(path), before.mode & 0o600).catch((thrown: unknown) => {
    if (!cannotReplaceFile(thrown)) throw thrown;
  });
  if (fresh === undefined) return create(tmpdir(), 0o600);
  try {
    await copyAttributes(fresh.handle, before);
  } catch (thrown) {
    await discard(fresh);
    throw thrown;
  }
  return fresh;
}

/** Closes and deletes the file. Does not throw if it is already closed or deleted. */
export async function discard({ path, handle }: FreshFile): Promise<void> {
  await handle.close().catch(() => undefined);
  await rm(path, { force: true });
}

/** Creates the temporary file. Its name does not contain the name of the result, which may already have the maximum length. */
async function create(folder: string, mode: number): Promise<FreshFile> {
  const path = join(folder, `.das-${createId()}.partial`);
  return { path, handle: await open(path, 'wx', mode) };
}

/** Copies the mode and, if permitted, the owner and the group of the existing file. Another group gets only the rights of all users. */
async function copyAttributes(handle: FileHandle, { uid, gid, mode }: Stats): Promise<void> {
  // Only root can give a file away, but each member of a group can choose that group.
  await handle
    .chown(uid, gid)
    .catch(() => handle.chown(sameOwner, gid))
    .catch(() => undefined);
  const hasSameGroup = (await handle.stat()).gid === gid;
  const groupOnlyBits = groupBits & ~(mode << 3);
  await handle.chmod(mode & modeBits & ~(hasSameGroup ? 0 : groupOnlyBits));
}
