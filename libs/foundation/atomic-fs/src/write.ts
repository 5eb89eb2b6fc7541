import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { flushFolder, flushTree } from './flush.js';

type Content = string | Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
type Owner = { readonly uid: number; readonly gid: number };

/**
 * Replaces or creates a file in an existing folder. A power cut leaves the complete old or the complete new content, and the new one once
 * this function has resolved. Two calls for the same path must not overlap. Root gives the file to `owner`.
 * @throws file system errors. No temporary file remains.
 */
export async function replaceFile(path: string, content: Content, mode = 0o600, owner?: Owner): Promise<void> {
  const fresh = `${path}.new`;
  // Another process may have opened a file that a crash has left, and could read the new content from it.
  await rm(fresh, { force: true });
  await replaceThrough(fresh, path, content, mode, owner);
}

/**
 * Like {@link replaceFile}, for a private file that several processes can write at once. The last one wins. A killed process can leave a
 * temporary file that no later call deletes, so the content must not be a secret. Each call needs its own `id`.
 */
export function replaceContendedFile(path: string, content: Content, id: string): Promise<void> {
  return replaceThrough(`${path}.${id}.new`, path, content, 0o600);
}

async function replaceThrough(
  fresh: string,
  path: string,
  content: Content,
  mode: number,
  owner?: Owner,
): Promise<void> {
  try {
    await writeFlushed(fresh, content, mode, owner);
    await rename(fresh, path);
  } catch (error) {
    await rm(fresh, { force: true }).catch(() => undefined);
    throw error;
  }
  await flushFolder(dirname(path));
}

/**
 * Creates a file that survives a power cut once this function has resolved. An earlier cut or an error can leave a part of it.
 * @throws file system errors; EEXIST if the file exists.
 */
export async function createFile(path: string, content: Content, mode = 0o600): Promise<void> {
  await writeFlushed(path, content, mode);
  await flushFolder(dirname(path));
}

/** Gives a finished file or folder its final name. After a power cut, whatever has that name is complete. @throws file system errors. */
export async function moveIntoPlace(from: string, to: string): Promise<void> {
  await flushTree(from);
  await rename(from, to);
  await flushFolder(dirname(to));
}

async function writeFlushed(path: string, content: Content, mode: number, owner?: Owner): Promise<void> {
  await using file = await open(path, 'wx', mode);
  if (owner !== undefined && process.getuid?.() === 0) await file.chown(owner.uid, owner.gid);
  await writeFile(file, content);
  await file.sync();
}
