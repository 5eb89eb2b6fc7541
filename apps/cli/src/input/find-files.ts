import { stat } from 'node:fs/promises';
import { basename, dirname, relative, resolve } from 'node:path';
import { isDynamicPattern } from 'tinyglobby';
import { UsageError } from '../core/parse.js';
import { type Matches, type SkippedFile, matchPattern, splitPattern, walkFolder } from './match-pattern.js';
import { findRawPaths, nameFile } from './read-files.js';

/** A file of an input. */
export interface FileItem {
  /** The path as text, or as bytes if it is not valid UTF-8. */
  readonly path: string | Buffer;
  /** The name that the script sees. It is a relative path with `/`. */
  readonly name: string;
}

/** A file of `--files` or `--input`. */
export interface TypedFile extends FileItem {
  /** The path as the user has typed it, or as a shell would expand the folder or pattern. */
  readonly typed: string;
}

/** The option that selects the files. Error messages contain its name. */
export type FileOption = '--input' | '--files';

export interface FoundFiles {
  /** Sorted by name. */
  readonly files: readonly FileItem[];
  readonly kind: 'file' | 'folder' | 'pattern';
  /** The folder to which the names are relative, as the user has written it. Empty for a pattern without a folder. */
  readonly base: string;
  /** Files of a folder or pattern that do not become items. */
  readonly skipped: readonly SkippedFile[];
}

/** Maximum number of skipped files that a message names. */
const skippedShownMax = 20;

/**
 * Returns the files that match a path or pattern. Hidden files (`.x`) must be named explicitly.
 * @throws UsageError if no file matches.
 */
export async function findFiles(given: string, cwd: string, option: FileOption): Promise<FoundFiles> {
  const full = resolve(cwd, given);
  const found = await stat(full).catch(() => undefined);
  if (found?.isDirectory()) return { kind: 'folder', base: given, ...(await toFiles(await walkFolder(full), full)) };
  if (found !== undefined || (await findRawPaths(full)).length > 0)
    return { kind: 'file', base: dirname(given), files: await toItems(full, basename(full)), skipped: [] };
  if (!isDynamicPattern(given)) throw createNotFoundError(given, option);
  const { fixed, rest } = await splitPattern(given, cwd);
  const base = resolve(cwd, fixed);
  const { files, skipped } = await toFiles(await (rest === '**' ? walkFolder(base) : matchPattern(rest, base)), base);
  if (files.length === 0) throw createNotFoundError(given, option, skipped);
  return { kind: 'pattern', base: fixed, files, skipped };
}

const reasonTexts = {
  hidden: 'hidden',
  brokenLink: 'broken link',
  irregular: 'not a regular file',
  repeated: 'named twice',
};

export const formatSkippedFile = ({ name, reason, other }: SkippedFile): string =>
  `${name} (${reason === 'copy' ? `same as ${other}` : reasonTexts[reason]})`;

/** Returns the message about skipped files. */
export function formatSkipped(skipped: readonly SkippedFile[]): string {
  const more = skipped.length > skippedShownMax ? `, and ${skipped.length - skippedShownMax} more` : '';
  const hasHidden = skipped.some(({ reason }) => reason === 'hidden');
  const advice = hasHidden ? "; to use hidden files, name them, or add a pattern like 'FOLDER/**/.*'" : '';
  return `skipped files: ${skipped.slice(0, skippedShownMax).map(formatSkippedFile).join(', ')}${more}${advice}`;
}

async function toFiles({ paths, skipped }: Matches, base: string): Promise<Pick<FoundFiles, 'files' | 'skipped'>> {
  // Names that are not UTF-8 can have the same text, and `toItems` returns all files with that text.
  const files = await Promise.all([...new Set(paths)].map((path) => toItems(path, relative(base, path))));
  return {
    files: files.flat().sort((a, b) => (a.name < b.name ? -1 : 1)),
    skipped: skipped.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

async function toItems(path: string, name: string): Promise<FileItem[]> {
  const raw = await findRawPaths(path);
  return raw.length === 0 ? [{ path, name }] : raw.map((bytes) => ({ path: bytes, name: nameFile(bytes, name) }));
}

/** Returns the first reversed range of a pattern, such as `z-a` in `[z-a]`. Such a range matches no character. */
const findReversedRange = (pattern: string): string | undefined =>
  (pattern.match(/\[[^[\]]*\]/g) ?? [])
    .flatMap((set) => [...set.slice(1, -1).matchAll(/(.)-(.)/gs)])
    .find(([, from = '', to = '']) => from > to)?.[0];

function createNotFoundError(given: string, option: FileOption, skipped: readonly SkippedFile[] = []): UsageError {
  const isPattern = isDynamicPattern(given);
  const range = findReversedRange(given);
  const hint =
    range === undefined ? undefined : `the range ${range} is empty; write it as ${[...range].reverse().join('')}`;
  return new UsageError(isPattern ? `no file matches ${given}` : `there is no ${given}`, {
    field: option,
    expected: isPattern
      ? 'a pattern that matches at least one file'
      : 'a file, a folder, a pattern like "data/*.txt", or - for standard input',
    ...(skipped.length > 0 ? { hint: formatSkipped(skipped) } : hint !== undefined && { hint }),
  });
}
