import { lstat, readdir } from 'node:fs/promises';

/** A folder with more entries counts as changed in each part. */
const entriesMax = 10_000;
let overflows = 0;

/**
 * Returns a text for each entry below a worker's own $TMPDIR, which changes with the entry. The time of a folder does not count, because
 * temporary files change it. An item can remove entries at any time.
 */
export async function listTempFiles(folder: string): Promise<string[]> {
  const texts: string[] = [];
  const folders = [Buffer.from(folder)];
  for (const parent of folders)
    for (const name of await readdir(parent, 'buffer').catch(() => [])) {
      if (texts.length === entriesMax) return [`${(overflows += 1)}`];
      const path = Buffer.concat([parent, Buffer.from('/'), name]);
      const stats = await lstat(path, { bigint: true }).catch(() => undefined);
      if (stats?.isDirectory()) folders.push(path);
      if (stats)
        texts.push(`${path.toString('latin1')} ${stats.isDirectory() ? '' : `${stats.size} ${stats.ctimeNs}`}`);
    }
  return texts;
}
