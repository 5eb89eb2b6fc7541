import { stat } from 'node:fs/promises';
import { dirname, posix, relative, resolve } from 'node:path';
import { toTypedPath } from '@das/local-workspaces';
import { checkSentFiles } from '@das/sent-files';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import { type FileOption, type FoundFiles, type TypedFile, findFiles } from './find-files.js';
import { nameFile, withExactBytes } from './read-files.js';
import type { SkippedFile } from './match-pattern.js';

/** Maximum number of files in an input, because their list is kept in memory. */
const filesMax = 1_000_000;

/** The files of all arguments of an option, in the order of the arguments. */
export interface FileList extends Pick<FoundFiles, 'skipped'> {
  readonly option: FileOption;
  readonly files: readonly TypedFile[];
  /** The absolute paths of the files and folders that the user has named. */
  readonly named: readonly string[];
  /** The folders among them. */
  readonly folders: readonly string[];
}

/**
 * Returns each file of the arguments once. A name is the path as given. For a single folder or pattern, it is relative to the folder or to
 * the fixed part of the pattern. If two files would have the same name, all names are complete paths.
 * @throws UsageError if an argument matches no file, or if there are too many files.
 */
export async function listFiles(
  given: readonly string[],
  { cwd }: Pick<ProcessIo, 'cwd'>,
  option: FileOption,
  isSingle = given.length === 1,
): Promise<FileList> {
  const files = new Map<string, TypedFile>();
  const skipped: SkippedFile[] = [];
  const roots: string[] = [];
  const folders: string[] = [];
  for (const argument of given) {
    const found = await findFiles(argument, cwd, option);
    roots.push(resolve(cwd, found.kind === 'file' ? argument : found.base));
    const prefix = isSingle && found.kind !== 'file' ? '.' : found.base || '.';
    // The arguments for files whose names are not UTF-8 can have the same text. Each of them then matches all these files.
    const isAmbiguous = found.kind === 'file' && found.files.length > 1;
    if (found.kind === 'folder') folders.push(resolve(cwd, found.base));
    for (const one of found.skipped)
      skipped.push(isSingle ? one : { ...one, name: `${posix.join(prefix, '/')}${one.name}` });
    for (const { path, name } of found.files) {
      const below = typeof path === 'string' ? name : relative(resolve(cwd, found.base), path.toString());
      const typed = withExactBytes(path, found.kind === 'file' ? argument : toTypedPath(found.base, below));
      const file = { path, typed, name: nameFile(path, toName(posix.join(prefix, name))) };
      const key = Buffer.from(path).toString('latin1');
      if (!files.has(key)) files.set(key, file);
      else if (!isAmbiguous) skipped.push({ name: file.name, reason: 'repeated' });
    }
    if (files.size > filesMax) throw new UsageError(`the input has more than ${filesMax} files`, { field: option });
  }
  // One argument can name a hidden file that another one skips.
  const found = [...files.values()];
  const named = new Set(found.map(({ name }) => name));
  const unnamed = skipped.filter(({ name, reason }) => reason !== 'hidden' || !named.has(toName(name)));
  return { option, files: withDistinctNames(found), named: roots, skipped: unnamed, folders };
}

/** @throws UsageError if the content of a file may not be sent to the cluster. */
export const checkSentList = ({ files, named, option }: FileList, { cwd, env }: Pick<ProcessIo, 'cwd' | 'env'>) =>
  checkSentFiles(
    files.map(({ path }) => path),
    env,
    option,
    { named: [cwd, ...named] },
  );

function withDistinctNames(files: readonly TypedFile[]): readonly TypedFile[] {
  if (new Set(files.map(({ name }) => name)).size === files.length) return files;
  return files.map((file) => ({ ...file, name: nameFile(file.path, toName(file.path.toString())) }));
}

/** Returns the name under which the script sees a file: its path without a leading `/` and without `..`. */
const toName = (path: string): string =>
  path
    .split('/')
    .filter((part) => !['', '.', '..'].includes(part))
    .join('/');

/**
 * Removes the folders from a list that contains a folder together with one of its entries, as the output of `find` does. Such a list
 * already selects the files.
 */
export async function removeListedFolders(paths: readonly string[], cwd: string): Promise<readonly string[]> {
  const listed = new Set(paths.map((path) => resolve(cwd, path)));
  if (![...listed].some((path) => listed.has(dirname(path)))) return paths;
  const files: string[] = [];
  for (const path of paths) {
    const found = await stat(resolve(cwd, path)).catch(() => undefined);
    if (found?.isDirectory() !== true) files.push(path);
  }
  return files;
}
