import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, join, relative } from 'node:path';

/** The result of a search. `skipped` describes the entries that do not become items: `name (reason)`. */
export interface Matches {
  readonly paths: readonly string[];
  readonly skipped: readonly string[];
}

export const isHidden = (path: string): boolean => basename(path).startsWith('.');

/**
 * Returns all files below a folder, except hidden ones. Does not use a pattern, because patterns cannot find names with a line break. Reads
 * each folder only once, because links can form a loop. Links come last, so that a folder is found under its own name.
 */
export async function walkFolder(root: string): Promise<Matches> {
  const paths: string[] = [];
  const skipped: string[] = [];
  const skip = (path: string, reason: string): void => void skipped.push(`${relative(root, path)} (${reason})`);
  const seen = new Map<string, string>();
  const [folders, links]: [string[], string[]] = [[root], []];
  for (let folder = folders.pop(); folder !== undefined; folder = folders.pop() ?? links.shift()) {
    const real = await realpath(folder);
    if (seen.has(real)) {
      skip(folder, `same as ${seen.get(real)}`);
      continue;
    }
    seen.set(real, relative(root, folder) || '.');
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      const kind = entry.isSymbolicLink() ? await stat(path).catch(() => undefined) : entry;
      if (isHidden(path)) skip(path, 'hidden');
      else if (kind === undefined) skip(path, 'broken link');
      else if (kind.isDirectory()) (entry.isSymbolicLink() ? links : folders).push(path);
      else if (kind.isFile()) paths.push(path);
      else skip(path, 'not a regular file');
    }
  }
  return { paths, skipped };
}
