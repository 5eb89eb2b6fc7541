import { closeSync, constants, fsyncSync, openSync } from 'node:fs';
import { lstat, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';

/** Concurrent flushes share one commit of the journal. Node.js has four threads for files, and one stays free for other work. */
const flushesAtOnce = 3;

/** Windows flushes only files that are open for writing. */
const fileFlags = process.platform === 'win32' ? 'r+' : constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** Windows and some network file systems cannot flush a folder. Neither can a user who may write to it but not list it. */
const unsupportedCodes = new Set(['EACCES', 'EBADF', 'EINVAL', 'EISDIR', 'ENOTSUP', 'EPERM']);

function ignoreUnsupported(error: unknown): void {
  if (!unsupportedCodes.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
}

async function flush(path: string, flags: string | number): Promise<void> {
  const handle = await open(path, flags);
  await handle.sync().finally(() => handle.close());
}

/** Writes the names in a folder to the disk, but not the content of its files. @throws file system errors. */
export const flushFolder = (folder: string): Promise<void> => flush(folder, 'r').catch(ignoreUnsupported);

/** Like {@link flushFolder}. */
export function flushFolderSync(folder: string): void {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(folder, 'r');
    fsyncSync(descriptor);
  } catch (error) {
    ignoreUnsupported(error);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** Writes a file, or a folder with everything in it, to the disk. Follows no links. @throws file system errors. */
export async function flushTree(path: string): Promise<void> {
  if (!(await lstat(path)).isDirectory()) return flush(path, fileFlags);
  const entries = listTree(path);
  const flushEntries = async (): Promise<void> => {
    for await (const entry of entries) await (entry.isFolder ? flushFolder(entry.path) : flush(entry.path, fileFlags));
  };
  await Promise.all(Array.from({ length: flushesAtOnce }, flushEntries));
}

async function* listTree(folder: string): AsyncGenerator<{ path: string; isFolder: boolean }> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) yield* listTree(join(folder, entry.name));
    else if (entry.isFile()) yield { path: join(folder, entry.name), isFolder: false };
  }
  yield { path: folder, isFolder: true };
}
