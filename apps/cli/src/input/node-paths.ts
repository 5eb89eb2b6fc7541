import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { venvSchema } from '@das/contracts';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import { isFolder } from './code.js';

type Place = Pick<ProcessIo, 'cwd' | 'env'>;

/** The values of `--read` and `--write`. */
export interface FolderOptions {
  readonly read?: readonly string[] | undefined;
  readonly write?: readonly string[] | undefined;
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

const field = '--set venv';

/**
 * Returns the absolute path of the virtual environment of `--set venv`. The environment must have the same path on the nodes. It does not have
 * to exist on this machine.
 * @throws UsageError if the folder exists on this machine, but is not a virtual environment.
 */
export async function resolveVenv(given: string, cwd: string): Promise<string> {
  const path = resolve(cwd, given);
  const fault = venvSchema.safeParse(path).error?.issues[0]?.message;
  if (fault !== undefined)
    throw new UsageError(`${JSON.stringify(given)} cannot be a virtual environment: ${fault}`, { field });
  if ((await isPossibleVenv(path)) || (await isFolder(join(path, 'conda-meta')))) return path;
  throw new UsageError(`${given} is not a virtual environment: it has no pyvenv.cfg`, {
    field,
    expected: 'a folder created by `python3 -m venv` or by conda',
  });
}

/**
 * Returns false if a path is certainly not a virtual environment. A missing folder may exist on the nodes, and the nodes may have access to
 * a folder that this user cannot read. So the function returns true in both cases.
 */
async function isPossibleVenv(path: string): Promise<boolean> {
  const folder = await stat(path).catch(() => undefined);
  if (folder === undefined) return true;
  return stat(join(path, 'pyvenv.cfg')).then(
    (facts) => facts.isFile(),
    ({ code }: NodeJS.ErrnoException) => folder.isDirectory() && code !== 'ENOENT',
  );
}
