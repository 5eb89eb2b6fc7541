import { readFile, readdir, stat } from 'node:fs/promises';

const blockBytes = 512;

/**
 * Returns the space of the deleted files that a process and its descendants keep open on the disk of `folder` (bytes). Temporary files are
 * often of this kind. Skips processes that have exited or that this node may not inspect.
 */
export async function measureDeletedFiles(pid: number, folder: string): Promise<number> {
  const disk = (await stat(folder).catch(() => undefined))?.dev;
  const sizes = new Map<number, number>();
  const family = new Set([String(pid)]);
  for (const member of family) {
    for (const handle of await list(`/proc/${member}/fd`)) {
      const file = await stat(`/proc/${member}/fd/${handle}`).catch(() => undefined);
      if (file?.nlink === 0 && file.dev === disk) sizes.set(file.ino, file.blocks * blockBytes);
    }
    for (const thread of await list(`/proc/${member}/task`)) {
      const children = await readFile(`/proc/${member}/task/${thread}/children`, 'utf8').catch(() => '');
      for (const child of children.match(/\d+/g) ?? []) family.add(child);
    }
  }
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

const list = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
