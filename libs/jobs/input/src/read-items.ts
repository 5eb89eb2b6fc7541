import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  type Choice,
  type FileFormat,
  type Refusal,
  applyChoice,
  chooseFormat,
  hasField,
} from './core/choose-format.js';
import { hasMarkedNames } from './core/csv-head.js';
import { type InputFormat, findChangingNumber } from './core/detect-format.js';
import type { InputSummary } from './core/input-summary.js';
import { type FormatOptions, detectDialect } from './core/table-dialect.js';
import { readRecords } from './csv-records.js';
import { formatRows } from './csv-rows.js';
import { InputError } from './input-error.js';
import { type OpenedInput, createGrowthAllowance, headBytesMax, openInput } from './open-input.js';
import { ArraySplitter } from './core/array-splitter.js';

/** A file of an input, or a stream such as standard input. */
export interface InputFile {
  readonly name: string;
  readonly bytes: AsyncIterable<Uint8Array>;
}

export interface ReadOptions extends FormatOptions {
  /** True if the job is a command that gets each line unchanged. */
  readonly readsLines: boolean;
  /** Returns whether the command names a field. If the first file has such a field, the command gets rows instead of lines. */
  readonly isNamedField?: ((field: string) => boolean) | undefined;
  readonly itemBytesMax: number;
  /** True if the source may pause for a long time. Then no more than the first line is awaited before its item is returned. */
  readonly isLive?: boolean;
  /** Describes the files that were read. */
  readonly summary: InputSummary;
}

/** The items of a file, one per line. */
export interface ItemLines extends FileFormat {
  readonly name: string;
  readonly lines: AsyncIterable<Uint8Array>;
}

/** Maximum number of files that wait in memory until the format is chosen. */
const waitingFilesMax = 10_000;

/**
 * Finds the items of each file of an input. Their text is cut out of the file and never parsed, so that numbers keep all digits. The files
 * that begin in the first 64 KiB choose the format of the whole input.
 * @throws InputError if it is not clear what the items are; any error of the files.
 */
export async function* readItems(
  files: AsyncIterable<InputFile>,
  options: ReadOptions,
): AsyncGenerator<ItemLines, void> {
  let choice = getKnownChoice(options);
  const waiting: OpenedInput[] = [];
  let waitingBytes = 0;
  const allowance = createGrowthAllowance();
  for await (const { name, bytes } of files) {
    const file = await openInput(name, bytes, options.isLive, allowance);
    if (waitingBytes === 0 && hasField(file, options.isNamedField))
      choice = getKnownChoice({ ...options, readsLines: false });
    waitingBytes += Buffer.byteLength(file.head);
    if (choice === undefined && file.isWhole && waitingBytes < headBytesMax && waiting.length < waitingFilesMax) {
      waiting.push(await keepInMemory(file));
      continue;
    }
    try {
      choice ??= choose([...waiting, file], options);
      for (const next of [...waiting.splice(0), file]) yield toItemLines(next, choice, options);
    } finally {
      file.close();
    }
  }
  choice ??= choose(waiting, options);
  for (const file of waiting) yield toItemLines(file, choice, options);
}

/** Returns the format if the content has no influence on it, and a choice if the options imply a table. */
function getKnownChoice({ format, delimiter, header, readsLines }: ReadOptions): InputFormat | Choice | undefined {
  if (format !== 'auto') return format;
  if (delimiter !== undefined || header !== undefined) return { format: 'csv' };
  return readsLines ? 'lines' : undefined;
}

/** Reads a small file to its end, and releases its streams. */
async function keepInMemory({ bytes, ...file }: OpenedInput): Promise<OpenedInput> {
  const content = await buffer(Readable.from(bytes));
  const replay = { [Symbol.asyncIterator]: () => Readable.from([content])[Symbol.asyncIterator]() };
  return { ...file, bytes: replay, close: () => undefined };
}

function choose(files: readonly OpenedInput[], { summary }: ReadOptions): Choice {
  const choice = chooseFormat(files);
  if (choice.format === 'lines') summary.changingNumber = findChangingNumber(files);
  return choice;
}

function toItemLines(file: OpenedInput, choice: InputFormat | Choice, options: ReadOptions): ItemLines {
  const { format, isGuess } =
    typeof choice === 'string' ? { format: choice, isGuess: false } : unwrap(applyChoice(choice, file));
  options.summary.addFile(file.name, format);
  return { name: file.name, format, isGuess, lines: toLines(file, format, options) };
}

function toLines(file: OpenedInput, format: InputFormat, options: ReadOptions): AsyncIterable<Uint8Array> {
  const { name, bytes } = file;
  if (format === 'json') return splitArray(name, bytes);
  if (format !== 'csv') return bytes;
  const { header, itemBytesMax, summary } = options;
  const dialect = unwrap(detectDialect(file, options));
  const records = readRecords(bytes, { ...dialect, name, rowBytesMax: itemBytesMax });
  const isNamed = hasMarkedNames(file.head) || hasField(file, options.isNamedField);
  return formatRows(records, {
    name,
    header: header ?? (isNamed || undefined),
    onColumns: (columns) => summary.addColumns(columns),
  });
}

function unwrap<T extends object>(outcome: T | Refusal): T {
  if ('refused' in outcome) throw new InputError(outcome.refused, { hint: outcome.hint });
  return outcome;
}

/** Yields each element of a JSON array as a line. @throws InputError if the input is not one array, and any error of the stream. */
export async function* splitArray(name: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const splitter = new ArraySplitter();
  for await (const chunk of bytes) yield withInputError(name, () => splitter.push(chunk));
  withInputError(name, () => splitter.end());
}

/** Converts an error of `action` to an InputError. */
function withInputError<T>(name: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw new InputError(`${name}: ${(error as Error).message}`, {
      expected: 'one JSON array, whose elements are the items',
      hint: 'if each line is a JSON value, use --format ndjson; for plain text use --format lines',
    });
  }
}
