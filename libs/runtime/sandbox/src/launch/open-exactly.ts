import { type FileHandle, open, readlink } from 'node:fs/promises';
import { toDescriptorPath } from '@das/kernel';
import { NotStartedError } from './errors.js';

/** O_PATH of Linux, which Node.js does not export. It needs no read permission, and does not wait for a pipe. */
const pathOnly = 0o10000000;

/**
 * Opens a path that must not contain a link. A script can replace a part of a path at any time, so only the open file can be checked.
 * @throws NotStartedError if the path leads to another place; the system error.
 */
export async function openExactly(path: string): Promise<FileHandle> {
  const handle = await open(path, pathOnly);
  if ((await readlink(toDescriptorPath(handle.fd)).catch(() => undefined)) === path) return handle;
  await handle.close();
  throw new NotStartedError(`${path} was replaced by a link`);
}
