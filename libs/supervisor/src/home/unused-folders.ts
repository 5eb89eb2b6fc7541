import { execFile } from 'node:child_process';
import { readdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Folders in `<home>` that contain one folder for each node. A node's folder can be deleted when the cluster no longer has that node. */
const disposable = ['code', 'scratch'];

/**
 * Removes from `home` the folders of nodes that the cluster no longer has: cached code, scratch files, and empty spools. A spool that is
 * not empty is kept, because it can contain output that is not committed yet.
 * Call it only while no node of the cluster is running. Folders that cannot be removed are ignored.
 */
export async function removeUnusedFolders(home: string, nodes: readonly string[]): Promise<void> {
  const findUnused = async (kind: string): Promise<string[]> => {
    const entries = await readdir(join(home, kind), { withFileTypes: true }).catch(() => []);
    return entries.filter((entry) => entry.isDirectory() && !nodes.includes(entry.name)).map(({ name }) => name);
  };
  for (const kind of disposable)
    for (const node of await findUnused(kind))
      // A script can nest folders deeper than Node.js can delete them.
      await promisify(execFile)('rm', ['-rf', '--', join(home, kind, node)]).catch(() => undefined);
  for (const node of await findUnused('spool')) await rmdir(join(home, 'spool', node)).catch(() => undefined);
}
