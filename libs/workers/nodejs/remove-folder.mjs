import { spawnSync } from 'node:child_process';
import { lstatSync, rmSync } from 'node:fs';

/**
 * Deletes a folder as far as possible, and returns whether it is gone. Node.js cannot delete folders that are read-only, or nested deeper
 * than the longest path. For these, the programs of the system are used: POSIX requires `rm` to descend to any depth.
 */
export function removeFolder(path) {
  try {
    rmSync(path, { recursive: true, force: true });
    return true;
  } catch {
    spawnSync('/bin/sh', ['-c', 'chmod -R u+rwx "$0"; rm -rf "$0"', path], { cwd: '/', stdio: 'ignore' });
    return lstatSync(path, { throwIfNoEntry: false }) === undefined;
  }
}
