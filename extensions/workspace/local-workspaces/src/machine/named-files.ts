/* Finds the files that a job and its items name (ADR 26). */
import { type BigIntStats, lstatSync, opendirSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, resolve } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import type { FileItem } from '@das/contracts';
import { runsItems } from '@das/contracts/parallel';
import { tryOr } from '@das/kernel';
import { listPathTexts, removeOutputRedirections, splitShellWords } from '../core/command-words.js';
import type { InputFile } from '../core/intents.js';
import { toStamp } from '../core/paths.js';
import type { WorkspaceManifest } from '../core/manifest.js';
import { JobWords, type Words } from './job-words.js';

/** PATH_MAX of Linux. */
const pathCharsMax = 4_096;
/** MAXSYMLINKS of Linux. */
const linksMax = 40;
/** Number of recorded entries of an input folder, and of matches of a pattern. */
const entriesMax = 32;
/** Stands for a `*` of the command, so that a `*` in an item stays a character. */
const wildcard = '\u0001';

export interface NamedFile {
  readonly path: string;
  readonly stats: BigIntStats;
}

/** Returns undefined unless the path leads to a regular file or to a folder. */
function findFile(path: string): NamedFile | undefined {
  const stats = tryOr(() => statSync(encodeExactly(path), { bigint: true, throwIfNoEntry: false }), undefined);
  return stats !== undefined && (stats.isFile() || stats.isDirectory()) ? { path, stats } : undefined;
}

const findFiles = (paths: readonly string[]): NamedFile[] => paths.flatMap((path) => findFile(path) ?? []);
const flatten = (words: readonly Words[]): string[] => words.flatMap((kinds) => Object.values(kinds).flat());

/** Adds the first entries of a tree, in the order in which `rm -r` deletes them. @throws file system errors. */
function addFirstEntries(path: string, found: string[]): void {
  const folder = opendirSync(encodeExactly(path));
  try {
    for (let entry = folder.readSync(); entry !== null && found.length < entriesMax; entry = folder.readSync()) {
      found.push(`${path}/${entry.name}`);
      if (entry.isDirectory()) addFirstEntries(`${path}/${entry.name}`, found);
    }
  } finally {
    folder.closeSync();
  }
}

function listFirstEntries({ path, stats }: NamedFile): string[] {
  const found: string[] = [];
  if (stats.isDirectory()) tryOr(() => addFirstEntries(path, found), undefined);
  return found;
}

/** Returns the folders whose file systems a write to the path can change. A folder can be a mount point, and a link can lead anywhere. */
function listWrittenFolders(path: string, links = 0): string[] {
  const parent = dirname(path);
  const stats = tryOr(() => lstatSync(encodeExactly(path), { throwIfNoEntry: false }), undefined);
  if (stats?.isDirectory() === true) return [parent, path];
  if (stats?.isSymbolicLink() !== true || links >= linksMax) return [parent];
  // `realpath` fails for a link to an output that does not exist yet.
  const target = tryOr(() => decodeExactly(readlinkSync(encodeExactly(path), 'buffer')), '.');
  return [parent, ...listWrittenFolders(isAbsolute(target) ? target : `${parent}/${target}`, links + 1)];
}

/** Returns undefined if the file is missing. */
export function readInputStamp(path: string): string | undefined {
  const file = findFile(path);
  return file && toStamp(file.stats);
}

/** An item is its JSON text, and its number counts from 0. All paths are absolute. No method throws. */
export class NamedFiles {
  readonly #words: JobWords;
  /** The words without the targets of `>` and `>>`, which are outputs. */
  readonly #inputWords: JobWords;
  /** The folder of the job, and the targets of `cd`. */
  readonly #folders: string[];
  readonly #listings = new Map<string, string[]>();

  /** With `hasFileItems`, the items come from `--files`. */
  constructor(
    private readonly job: Pick<
      WorkspaceManifest,
      'folder' | 'code' | 'codeFolder' | 'shellText' | 'params' | 'variables' | 'modules'
    >,
    private readonly hasFileItems: boolean,
  ) {
    this.#words = new JobWords(job);
    const text = removeOutputRedirections(job.shellText ?? '');
    // JobWords grants rights, so it omits patterns and the words after `cd`. Here a word too many does no harm.
    const shellText = text.replaceAll(/(?<![^\s;&|(])(?:cd|pushd)(?=\s)/g, ':').replaceAll('*', wildcard);
    this.#inputWords = new JobWords({ ...job, shellText, transfer: undefined });
    const targets = splitShellWords(text).filter((_, at, words) => ['cd', 'pushd'].includes(words[at - 1] ?? ''));
    const moved = targets
      .flatMap((word) => listPathTexts(word, job.variables))
      .map((path) => resolve(job.folder, path));
    this.#folders = [...new Set([job.folder, ...moved])];
  }

  /** Returns the folder of the job, the paths that are equal for all items, and the folders of their link targets. */
  listFixedPaths(): string[] {
    const paths = this.#toPaths(this.#words.fixed);
    // The parent of a mount point is on a file system that the job need not touch.
    return [this.job.folder, ...paths, ...paths.flatMap((path) => listWrittenFolders(path).slice(1))];
  }

  /** Returns the regular files that the command names for all items, such as its script. */
  findFixedInputs(): NamedFile[] {
    const { code, codeFolder } = this.job;
    const program = code.command?.run === 'file' ? [`${codeFolder}/${code.filename}`] : [];
    return findFiles(this.#toPaths([...program, ...this.#inputWords.fixed])).filter(({ stats }) => stats.isFile());
  }

  /** Returns the modules that the scripts of a command import. */
  findCommandModules(): NamedFile[] {
    return this.job.code.command === undefined ? [] : findFiles(Object.keys(this.job.modules ?? {}));
  }

  /** Returns the folders of all paths that an item names, and of their link targets. They need not exist. */
  listFolders(json: string, number: number): string[] {
    const item = this.parse(json);
    const words = this.#toPaths(flatten(this.#words.fill(item, number + 1)));
    return [...this.#listValues(item), ...words].flatMap((path) => listWrittenFolders(path));
  }

  /** Returns the existing files among the values of an item. If no value is a regular file, words such as `in/{}.txt` count too. */
  findInputs(json: string, number: number): NamedFile[] {
    const item = this.parse(json);
    return this.#findFileValues(item) ?? findFiles(this.listPossibleInputs(item, number));
  }

  /** Returns the existing files among the values of an item, or undefined if none of them is a regular file. */
  #findFileValues(item: unknown): NamedFile[] | undefined {
    const named = findFiles(this.#listValues(item));
    return named.some(({ stats }) => stats.isFile()) ? named : undefined;
  }

  /** Returns the present state of an item's files. Folders and further words can be outputs, so only their existence counts. */
  describeInputs(json: string, number: number): InputFile[] {
    const item = this.parse(json);
    const possible = this.listPossibleInputs(item, number);
    const inputs = this.#findFileValues(item) ?? findFiles(possible);
    const files = inputs.filter(({ stats }) => stats.isFile());
    const others = new Set([...possible, ...inputs.flatMap(listFirstEntries)]);
    for (const { path } of files) others.delete(path);
    return [
      ...files.map(({ path, stats }): InputFile => [number, path, toStamp(stats)]),
      ...findFiles([...others]).map(({ path }): InputFile => [number, path]),
    ];
  }

  /** `item` is a value of {@link parse}. */
  listPossibleInputs(item: unknown, number: number): string[] {
    const isShellText = typeof item === 'string' && runsItems(this.job.shellText ?? '', this.job.code.command?.values);
    const words = flatten(this.#inputWords.fill(isShellText ? removeOutputRedirections(item) : item, number + 1));
    return [...new Set([...this.#listValues(item), ...this.#toPaths(words).flatMap((path) => this.#expand(path))])];
  }

  /** Expands the wildcards in the last name of a path. Only the texts before the first and after the last one must match. */
  #expand(path: string): string[] {
    const [prefix = '', ...rest] = basename(path).split(wildcard);
    const suffix = rest.at(-1);
    if (suffix === undefined) return [path];
    const folder = dirname(path);
    const names = this.#listings.getOrInsertComputed(folder, () => tryOr(() => readdirSync(folder), []));
    const matches = names.filter((name) => name.startsWith(prefix) && name.endsWith(suffix));
    return matches
      .sort()
      .slice(0, entriesMax)
      .map((name) => `${folder}/${name}`);
  }

  /** Returns the value of an item. A file of `--files` is its path. */
  parse(json: string): unknown {
    const item = tryOr(() => JSON.parse(json) as unknown, json);
    return this.hasFileItems ? ((item as FileItem).path ?? '') : item;
  }

  #listValues(item: unknown): string[] {
    const values: unknown[] = typeof item === 'object' ? Object.values(item ?? {}) : [item];
    const isText = (value: unknown): boolean =>
      typeof value === 'string' || (typeof value === 'number' && this.job.code.command !== undefined);
    return this.#toPaths(values.filter(isText).map(String));
  }

  /** The paths are not normalized, because `link/..` need not be the folder of the link. */
  #toPaths(texts: readonly string[]): string[] {
    const possible = texts.filter((text) => text !== '' && text.length <= pathCharsMax);
    return possible.flatMap((text) => (isAbsolute(text) ? text : this.#folders.map((folder) => `${folder}/${text}`)));
  }
}
