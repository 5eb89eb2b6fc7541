import { resolve } from 'node:path';
import type { ProcessIo } from '../process-io.js';

type Place = Pick<ProcessIo, 'cwd' | 'env'>;

/** The values of `--read` and `--write`. */
export interface FolderOptions {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
}

/** Makes a path absolute. Also expands `~`, which a shell leaves alone in `--read=~/data`. */
export const resolveNodePath = (path: string, { cwd, env }: Place): string =>
  resolve(
    cwd,
    path.replace(/^~(?=\/|$)/, (tilde) => env['HOME'] ?? tilde),
  );

/** Returns the fields `read` and `write` of a submission, with absolute paths. */
export const resolveFolders = ({ read, write }: FolderOptions, place: Place): FolderOptions => ({
  ...(read && { read: read.map((path) => resolveNodePath(path, place)) }),
  ...(write && { write: write.map((path) => resolveNodePath(path, place)) }),
});
