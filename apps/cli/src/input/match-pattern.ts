import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { escapeParentheses } from '@das/sent-files';
import { glob } from 'tinyglobby';

/** Matches files in hidden folders. The search skips these files, and the user gets only the names of the folders. */
const inHiddenFolders = '**/.*/**';

/** Divides a pattern into its fixed part and the rest. The fixed part consists of existing folders, so it can contain any characters. */
export async function splitPattern(pattern: string, cwd: string): Promise<{ fixed: string; rest: string }> {
  let length = 0;
  for (const { index } of pattern.matchAll(/\//g)) {
    const found = await stat(resolve(cwd, pattern.slice(0, index + 1))).catch(() => undefined);
    if (found?.isDirectory() !== true) break;
    length = index + 1;
  }
  return { fixed: pattern.slice(0, length), rest: pattern.slice(length) };
}

/** Returns the files below `base` that match a pattern. Hidden files must be named explicitly. */
export async function matchPattern(given: string, base: string): Promise<Matches> {
  const pattern = escapeParentheses(given);
  const options = { cwd: base, expandDirectories: false };
  const matching = (await glob(pattern, options)).map((path) => resolve(base, path));
  const found = new Set(hasHiddenPart(pattern) ? matching : matching.filter((path) => !isHidden(path)));
  const all = { ...options, dot: true, onlyFiles: false, followSymbolicLinks: false, ignore: [inHiddenFolders] };
  const hidden = (await glob(pattern, all))
    .map((path) => resolve(base, path))
    .filter((path) => isHidden(path) && !found.has(path))
    .map((path) => ({ name: relative(base, path), reason: 'hidden' }) as const);
  const { paths, skipped } = await removeLinkedCopies([...found], base);
  return { paths, skipped: [...hidden, ...skipped] };
}

/** Removes files that were found again through a link to a folder. Keeps the path without a link, or else the shortest one. */
async function removeLinkedCopies(paths: readonly string[], base: string): Promise<Matches> {
  const realFolders = new Map<string, string>();
  for (const folder of new Set([base, ...paths.map(dirname)]))
    realFolders.set(folder, await realpath(folder).catch(() => folder));
  const files = paths.map((path) => {
    const name = relative(base, path);
    const real = join(realFolders.get(dirname(path)) ?? '', basename(path));
    return { path, name, real, rank: real === join(realFolders.get(base) ?? '', name) ? 0 : name.split('/').length };
  });
  const kept = new Map<string, string>();
  const skipped: SkippedFile[] = [];
  for (const { path, name, real } of files.sort((a, b) => a.rank - b.rank || (a.name < b.name ? -1 : 1))) {
    const first = kept.get(real);
    if (first === undefined) kept.set(real, path);
    else skipped.push({ name, reason: 'copy', other: relative(base, first) });
  }
  return { paths: [...kept.values()], skipped };
}

/**
 * Whether a pattern names hidden files explicitly, as `.env*` and `{a,.b}` do. False for `[!a]*`, although it also matches hidden files.
 */
const hasHiddenPart = (pattern: string): boolean => /(^|[/{,(|])\.[^./]/.test(pattern);

/** An entry that does not become an item. */
export interface SkippedFile {
  readonly name: string;
  readonly reason: 'hidden' | 'brokenLink' | 'irregular' | 'repeated' | 'copy';
  /** For `copy`: the first name of the same file or folder. */
  readonly other?: string | undefined;
}

/** The result of a search. */
export interface Matches {
  readonly paths: readonly string[];
  readonly skipped: readonly SkippedFile[];
}

const isHidden = (path: string): boolean => basename(path).startsWith('.');

/**
 * Returns all files below a folder, except hidden ones. Does not use a pattern, because patterns cannot find names with a line break. Reads
 * each folder only once, because links can form a loop. Links come last, so that a folder is found under its own name.
 */
export async function walkFolder(root: string): Promise<Matches> {
  const paths: string[] = [];
  const skipped: SkippedFile[] = [];
  const skip = (path: string, reason: SkippedFile['reason'], other?: string): void =>
    void skipped.push({ name: relative(root, path), reason, other });
  const seen = new Map<string, string>();
  const folders: string[] = [root];
  const links: string[] = [];
  for (let folder = folders.pop(); folder !== undefined; folder = folders.pop() ?? links.shift()) {
    const real = await realpath(folder);
    if (seen.has(real)) {
      skip(folder, 'copy', seen.get(real));
      continue;
    }
    seen.set(real, relative(root, folder) || '.');
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      const kind = entry.isSymbolicLink() ? await stat(path).catch(() => undefined) : entry;
      if (isHidden(path)) skip(path, 'hidden');
      else if (kind === undefined) skip(path, 'brokenLink');
      else if (kind.isDirectory()) (entry.isSymbolicLink() ? links : folders).push(path);
      else if (kind.isFile()) paths.push(path);
      else skip(path, 'irregular');
    }
  }
  return { paths, skipped };
}
