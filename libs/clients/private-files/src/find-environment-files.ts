/* Finds environment files, whose links and targets are private too (ADR 29). All functions throw file system errors. */
import { type Dirent, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import { contains, listAncestors } from '@das/kernel';
import { isEnvironmentName } from './core/environment-files.js';
import { temporaryFolders } from './core/system-folders.js';
import { resolveLinks } from './resolve-links.js';
import { tryRead } from './try-read.js';

/** These folders contain installed packages or the history of the project, and not its settings. */
const unsearchedFolders = new Set(['node_modules', 'site-packages', '__pycache__', '.git', '.hg', '.svn']);
/** A folder with one of these entries is a virtual environment or a conda environment. */
export const installationMarkers: readonly string[] = ['pyvenv.cfg', 'conda-meta'];

interface Entry {
  readonly name: string;
  readonly path: string;
  readonly isFolder: boolean;
  readonly isLink: boolean;
}

function listEntries(folder: string): Entry[] {
  const options = { withFileTypes: true, encoding: 'buffer' as BufferEncoding } as const;
  const entries: Dirent[] = tryRead(() => readdirSync(encodeExactly(folder), options)) ?? [];
  return entries.map((entry) => {
    const name = decodeExactly(entry.name as unknown as Buffer);
    return {
      name,
      path: `${folder === '/' ? '' : folder}/${name}`,
      isFolder: entry.isDirectory(),
      isLink: entry.isSymbolicLink(),
    };
  });
}

/** Follows links, because a program that loads the file does so too. Password managers provide `.env` as a named pipe. */
const isLoadable = (path: string): boolean => tryRead(() => statSync(encodeExactly(path)))?.isDirectory() === false;

const selectEnvironmentFiles = (entries: readonly Entry[]): string[] =>
  entries.filter(({ name, path }) => isEnvironmentName(name) && isLoadable(path)).map(({ path }) => path);

/**
 * Returns the environment files in `folder` and in the folders above it. The home, the folders above it and the temporary folders hold the
 * files of many projects, so only a `.env` counts there. Libraries such as python-dotenv search for that name up to the root.
 */
export function listNearEnvironmentFiles(folder: string, home: string): string[] {
  const isShared = (parent: string): boolean => contains(parent, home) || temporaryFolders.includes(parent);
  return listAncestors(folder).flatMap((parent) =>
    parent !== folder && isShared(parent)
      ? [join(parent, '.env')].filter(isLoadable)
      : selectEnvironmentFiles(listEntries(parent)),
  );
}

/**
 * Returns the environment files in all folders of a project, or undefined if it has more than `namesMax` files and folders. It follows links,
 * because deployments keep their settings outside each release, as with `config -> ../shared`.
 */
export function searchEnvironmentFiles(project: string, namesMax: number): string[] | undefined {
  const folders = new Set([project]);
  const found: string[] = [];
  let names = 0;
  // The loop also visits the folders that it adds. Their paths have no links, so it visits each only once.
  for (const folder of folders) {
    const entries = listEntries(folder);
    names += entries.length;
    if (names > namesMax) return undefined;
    for (const path of selectEnvironmentFiles(entries)) found.push(path);
    if (folder !== project && entries.some(({ name }) => installationMarkers.includes(name))) continue;
    for (const path of entries.flatMap(toSearchedFolder)) folders.add(path);
  }
  return found;
}

function toSearchedFolder({ name, path, isFolder, isLink }: Entry): string[] {
  if (unsearchedFolders.has(name)) return [];
  if (isLink && tryRead(() => statSync(encodeExactly(path)))?.isDirectory() === true) return [resolveLinks(path)];
  return isFolder ? [path] : [];
}
