import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { promisify } from 'node:util';

const run = promisify(execFile);

/**
 * Deletes a folder that a script could change. Node.js cannot delete folders that are read-only, or nested deeper than the longest path.
 * For these, the programs of the system are used: POSIX requires `rm` to descend to any depth.
 * @throws Error if a part of the folder remains.
 */
export async function removeFolder(path: string): Promise<void> {
  try {
    await rm(path, { recursive: true, force: true });
  } catch {
    // `chmod` would follow `path` itself if it were a link. A script cannot replace it, because the parent belongs to the node.
    await run('chmod', ['-Rf', 'u+rwx', '--', path]).catch(() => undefined);
    await run('rm', ['-rf', '--', path]);
  }
}
