import { createReadStream, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { relative } from 'node:path';
import type { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { decodeFileName, isOutside } from '@das/bundles';
import { type OpenInput, columnTypesMax } from '@das/contracts';
import { type FormatOptions, InputError, peek, readColumnTypes, readParquet, standardInputName } from '@das/input';
import type { InputPart } from '../client/multipart.js';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import type { FileItem } from './find-files.js';
import { type FileList, checkSentList, listFiles, removeListedFolders } from './list-files.js';
import type { SkippedFile } from './match-pattern.js';

/** The input of a job. */
export interface Upload {
  /** The field `input` of the submission. */
  readonly input:
    | (FormatOptions & { readonly columnTypes?: readonly string[][] })
    | { readonly format: 'files' }
    | { readonly open: OpenInput };
  /** The files, in order. An open job has none, because it gets its items after the submission. */
  readonly parts: readonly InputPart[];
  /** Closes standard input, which would otherwise keep this process running. Undefined if the input can be read again. */
  readonly close?: (() => void) | undefined;
  /** True if this process cuts the input into items, by the rules of GNU parallel. */
  readonly isCut?: boolean;
  /** For an open job: yields lines with the JSON texts of its items, if they are not in a format of `--input`. */
  readonly liveItems?: InputPart['open'] | undefined;
  /** For an open job: the format of standard input, if a flag gives one. */
  readonly liveFormat?: FormatOptions | undefined;
  /** For the blocks of `--pipe`: reads them, and yields the JSON text of the name of each. */
  readonly listBlocks?: () => AsyncIterable<string>;
  /** Set if each file is one item. The mode of the job turns this list into `parts`. */
  readonly list?: FileList;
  /** Skipped files, with the reason. */
  readonly skipped: readonly SkippedFile[];
}

/**
 * Finds the files of `--input`, whose lines, rows or elements are the items. If a folder is given without a format, each file is one item.
 * @throws UsageError if no file is found.
 */
export async function openInput(
  given: readonly string[],
  format: FormatOptions | undefined,
  io: Pick<ProcessIo, 'cwd' | 'env' | 'stdin'>,
): Promise<Upload> {
  if (given.includes('-')) {
    if (given.length === 1) return openStdin(io.stdin as unknown as Readable, format);
    throw new UsageError('standard input and files cannot be combined', { field: '--input', expected: 'one of them' });
  }
  const list = await listFiles(given, io, '--input');
  if (list.folders.length > 0 && format === undefined) return toFileItems(list);
  await checkSentList(list, io);
  const parts = list.files.map(({ path }) => toPart(path, io.cwd));
  if (parts.length === 0) throw new UsageError(`there is no file in ${given.join(', ')}`, { field: '--input' });
  if (parts.some(({ name }) => isParquet(name)) && (format?.encoding ?? format?.format ?? 'auto') !== 'auto') {
    const field = format?.encoding === undefined ? '--format' : '--encoding';
    throw new UsageError(`${field} does not apply to Parquet files`, { field, hint: 'omit it' });
  }
  const columnTypes = parts.every(({ name }) => isParquet(name)) ? await findCommonTypes(list.files) : [];
  const isReadOnce = list.files.some(({ path }) => statSync(path, { throwIfNoEntry: false })?.isFile() === false);
  return {
    input: { ...(format ?? { format: 'auto' }), ...(columnTypes.length > 0 && { columnTypes }) },
    parts,
    skipped: list.skipped,
    ...(isReadOnce && { close: closeNothing }),
  };
}

/** A pipe such as `<(ls)` closes when it has been read. */
const closeNothing = (): void => undefined;

/**
 * Returns a file as a part of the submission. The name of the part is the path relative to the current folder, because the user probably
 * typed that path.
 */
function toPart(path: FileItem['path'], cwd: string): InputPart {
  const full = typeof path === 'string' ? path : decodeFileName(path);
  const short = relative(cwd, full);
  const name = isOutside(short) ? full : short;
  return { name, open: () => readBytes(path, name) };
}

/** Finds the files of `--files`. Each file is one item. `-` stands for the names on standard input. @throws UsageError if no file is found. */
export async function openFiles(
  given: readonly string[],
  { cwd, stdin }: Pick<ProcessIo, 'cwd' | 'stdin'>,
): Promise<Upload> {
  if (!given.includes('-')) return toFileItems(await listFiles(given, { cwd }, '--files'));
  const piped = await removeListedFolders(await readNames(stdin as unknown as Readable), cwd);
  const paths = given.flatMap((path) => (path === '-' ? piped : path));
  return toFileItems(await listFiles(paths, { cwd }, '--files', false));
}

const toFileItems = (list: FileList): Upload => ({
  input: { format: 'files' },
  parts: [],
  list,
  skipped: list.skipped,
});

/** Reads file names from standard input. They are separated by NUL or newline. */
async function readNames(stdin: Readable): Promise<string[]> {
  const names = await text(stdin);
  return names.split(names.includes('\0') ? '\0' : '\n').filter((name) => name !== '');
}

/** Opens piped input after its first bytes have arrived. Returns undefined if the input is empty. */
export async function openPipe(stdin: Readable, format: FormatOptions | undefined): Promise<Upload | undefined> {
  const { head, bytes, close } = await peek(stdin, { bytesMax: 1 });
  if (head.length > 0) return openStdin(stdin, format, bytes);
  close();
  return undefined;
}

const openStdin = (stdin: Readable, format: FormatOptions | undefined, bytes: InputBytes = stdin): Upload => ({
  input: format ?? { format: 'auto' },
  parts: [{ name: standardInputName, open: () => bytes }],
  close: () => void stdin.destroy(),
  skipped: [],
});

type InputBytes = AsyncIterable<Uint8Array>;

const isParquet = (name: string): boolean => /\.parquet$/i.test(name);

/** Returns the columns that have the same type in all Parquet files. */
async function findCommonTypes(files: FileList['files']): Promise<string[][]> {
  let common: [string, string][] | undefined;
  for (const { path } of files) {
    // The upload reports a file that cannot be read.
    const own = new Map(
      await openParquet(path)
        .then(readColumnTypes)
        .catch(() => []),
    );
    common = (common ?? [...own]).filter(([column, type]) => own.get(column) === type);
  }
  return (common ?? []).filter(([column]) => column.length <= 200).slice(0, columnTypesMax);
}

async function openParquet(path: FileItem['path']): Promise<Parameters<typeof readColumnTypes>[0]> {
  const { size } = await stat(path);
  const slice = async (start: number, end = size) =>
    new Uint8Array(end > start ? await buffer(createReadStream(path, { start, end: end - 1 })) : []).buffer;
  return { byteLength: size, slice };
}

async function* readBytes(path: FileItem['path'], name: string): AsyncGenerator<Uint8Array, void> {
  try {
    yield* isParquet(name) ? readParquet(name, await openParquet(path)) : (createReadStream(path) as InputBytes);
  } catch (error) {
    if (error instanceof InputError) throw new UsageError(error.message, { field: '--input', ...error.details });
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new UsageError(`${name} cannot be read (${code})`, { field: '--input', expected: 'readable files' });
  }
}
