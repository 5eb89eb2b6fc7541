import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { flushFolderSync } from './flush.js';

/** Like `replaceFile`, for a small file that must be on the disk before the process handles another event. @throws file system errors. */
export function replaceFileSync(path: string, text: string): void {
  const fresh = `${path}.new`;
  rmSync(fresh, { force: true });
  writeFlushed(fresh, text);
  renameSync(fresh, path);
  flushFolderSync(dirname(path));
}

/** Like `createFile`, but returns false if the file exists. @throws file system errors. */
export function createFileSync(path: string, text: string): boolean {
  try {
    writeFlushed(path, text);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
  flushFolderSync(dirname(path));
  return true;
}

function writeFlushed(path: string, text: string): void {
  const file = openSync(path, 'wx', 0o600);
  try {
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
