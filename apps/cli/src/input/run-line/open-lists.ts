/* Opens the lists of `:::`, `::::` and `-a`, or standard input, by the rules of GNU parallel. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { standardInputName } from '@das/input';
import { checkSentFiles } from '@das/sent-files';
import { formatNumber } from '@das/kernel';
import type { ItemOptions } from '@das/gnu-options';
import { type TypedList, formatScriptItems, itemsMax } from '../../core/syntax/lists.js';
import { cutBlocks } from '../../core/items/blocks.js';
import { type Batches, cutLines, splitWords } from '../../core/items/lines.js';
import { type Source, collectLists } from '../../core/items/values.js';
import { UsageError } from '../../core/parse.js';
import type { ProcessIo } from '../../process-io.js';
import type { Upload } from '../input.js';

type Io = Pick<ProcessIo, 'cwd' | 'env' | 'stdin'>;
type Bytes = AsyncIterable<Uint8Array>;

/** The lists of a command line, with the lines of their files. */
export interface Lists {
  readonly sources: readonly Source[];
  /** Says where the items come from. */
  readonly name: string;
}

/** Reads the lists into memory, because a file such as `<(ls)` can be read only once. @throws UsageError. */
export async function readLists(typed: readonly TypedList[], options: ItemOptions, io: Io): Promise<Lists> {
  const sources: Source[] = [];
  for (const list of typed) {
    const lines = 'words' in list ? splitWords(list.words, options) : await readLines(list.file, options, io);
    sources.push({ batches: [lines], isLinked: list.isLinked });
  }
  const file = typed.find((list) => 'file' in list)?.file;
  return { sources, name: file === undefined ? 'the command line' : file === '-' ? standardInputName : file };
}

async function readLines(file: string, options: ItemOptions, io: Io): Promise<string[]> {
  const lines: string[] = [];
  for await (const batch of cutLines(readFile(file, io), options)) {
    for (const line of batch) lines.push(line);
    if (lines.length > itemsMax)
      throw new UsageError(`${file} has more than ${formatNumber(itemsMax)} lines`, { hint: 'pipe it into das run' });
  }
  return lines;
}

async function* readFile(file: string, { cwd, env, stdin }: Io): AsyncGenerator<Uint8Array, void> {
  if (file !== '-') await checkSentFiles([resolve(cwd, file)], env, '::::');
  try {
    yield* (file === '-' ? stdin : createReadStream(resolve(cwd, file))) as Bytes;
  } catch (error) {
    throw createReadError(file, error);
  }
}

const createReadError = (file: string, error: unknown): UsageError =>
  new UsageError(`${file} cannot be read (${(error as NodeJS.ErrnoException).code})`, { expected: 'a readable file' });

/** Returns an input with the JSON texts of items. */
export function toUpload(name: string, readItems: () => Batches<string>): Upload {
  async function* open(): AsyncGenerator<Uint8Array, void> {
    for await (const items of readItems()) if (items.length > 0) yield Buffer.from(`${items.join('\n')}\n`);
  }
  return { input: { format: 'ndjson' }, parts: [{ name, open }], isCut: true, skipped: [] };
}

/** Number of items in one write to the connection. */
const batchItems = 1_024;

/** Returns the combinations of lists as the input of a script with functions. @throws UsageError. */
export async function openScriptLists({ sources, name }: Lists, options: ItemOptions): Promise<Upload> {
  const lists = await collectLists(sources, options);
  const raw = lists.flatMap(({ lines }) => lines).find((line) => /\p{Cs}/u.test(line));
  if (raw !== undefined)
    throw new UsageError(`the item ${JSON.stringify(raw)} is not UTF-8`, {
      field: ':::',
      hint: 'for files with such names, write: das run SCRIPT --files FILE…',
    });
  return toUpload(name, function* () {
    const items: string[] = [];
    for (const item of formatScriptItems(lists, options.links))
      if (items.push(item) === batchItems) yield items.splice(0);
    yield items;
  });
}

/** Returns the blocks of `--pipe` as an input of files. `slots` is for a negative size of blocks. @throws UsageError. */
export async function openBlocks(
  typed: readonly TypedList[] | undefined,
  options: ItemOptions,
  { slots, blocksMax }: { readonly slots: number; readonly blocksMax: number },
  io: Io,
): Promise<Upload> {
  const files = listBlockFiles(typed, options);
  const { blockBytes = 1 } = options;
  const sized =
    blockBytes > 0 ? options : { ...options, blockBytes: await divideFiles(files, -blockBytes * slots, io) };
  async function* readBlocks(): AsyncGenerator<Uint8Array, void> {
    let count = 0;
    for (const file of files)
      for await (const block of cutBlocks(readFile(file, io), sized)) {
        yield block;
        if ((count += 1) >= blocksMax) return;
      }
  }
  async function* listBlocks(): AsyncGenerator<string, void> {
    let count = 0;
    for await (const _ of readBlocks()) yield `"${(count += 1)}"`;
  }
  const part = {
    name: files.join() === '-' ? standardInputName : files.join(', '),
    open: () => writeArchive(readBlocks()),
  };
  return { input: { format: 'files' }, parts: [part], listBlocks, skipped: [], close: () => closeInput(io) };
}

/** Standard input would keep this process running. */
export const closeInput = ({ stdin }: Io): void => void (stdin as Readable).destroy();

function listBlockFiles(typed: readonly TypedList[] | undefined, { isPipePart }: ItemOptions): string[] {
  const files = (typed ?? []).flatMap((list) => ('file' in list ? list.file : []));
  if (isPipePart === true ? files.length === typed?.length : typed === undefined) return typed ? files : ['-'];
  throw new UsageError('--pipe reads only standard input, and --pipe-part only the files of -a or ::::', {
    hint: 'write das run --pipe COMMAND < FILE, or das run --pipe-part -a FILE COMMAND',
  });
}

/** Returns the size with which the files have this number of blocks. */
async function divideFiles(files: readonly string[], blocks: number, { cwd }: Io): Promise<number> {
  if (files.includes('-') || blocks === 0)
    throw new UsageError('the size of a block must be positive, except for the files of --pipe-part', {
      field: '--block',
    });
  const measure = async (file: string): Promise<number> =>
    (await stat(resolve(cwd, file)).catch((error: unknown) => Promise.reject(createReadError(file, error)))).size;
  const sizes = await Promise.all(files.map(measure));
  return 1 + Math.floor(sizes.reduce((sum, size) => sum + size, 0) / blocks);
}

const tarRecordBytes = 512;

/**
 * Yields a tar archive whose files are named by their number, from 1, or nothing if there are no files. The cluster stores such files while
 * they arrive, so they can have any size and any bytes.
 */
async function* writeArchive(files: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const { Header } = await import('tar');
  let count = 0;
  for await (const content of files) {
    const header = Buffer.alloc(tarRecordBytes);
    new Header({ path: String(++count), type: 'File', size: content.length, mode: 0o444 }).encode(header);
    yield* [header, content, Buffer.alloc(-content.length & (tarRecordBytes - 1))];
  }
  if (count > 0) yield Buffer.alloc(2 * tarRecordBytes);
}
