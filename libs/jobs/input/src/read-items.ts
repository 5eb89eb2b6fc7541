import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { type Choice, type FileFormat, applyChoice, chooseFormat, hasField } from './core/choose-format.js';
import { hasMarkedNames, quotedRow } from './core/csv-head.js';
import { type InputFormat, type Refusal, findChangingNumber, hasReturnsOnly } from './core/detect-format.js';
import type { InputSummary } from './core/input-summary.js';
import { type FormatOptions, detectDialect, findTableOption, inspectTop } from './core/table-dialect.js';
import { readRecords } from './csv-records.js';
import { formatRows } from './csv-rows.js';
import { toLineFeeds } from './decode-text.js';
import { checkHeaderRow } from './table-header.js';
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
    const file = await openInput(name, bytes, options, allowance);
    if (waitingBytes === 0 && hasField(file, options, options.isNamedField))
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
function getKnownChoice(options: ReadOptions): InputFormat | Choice | undefined {
  if (options.format !== 'auto') return options.format;
  if (findTableOption(options) !== undefined) return { format: 'csv' };
  return options.readsLines ? 'lines' : undefined;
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
  if (file.isWorkbook === true && (options.format === 'auto' || options.format === 'csv')) {
    options.summary.addFile(file.name, 'csv');
    return { name: file.name, format: 'csv', isGuess: false, lines: readSheet(file, options) };
  }
  if (file.isWorkbook === true)
    throw new InputError(`${file.name} is a workbook, but the format is ${options.format}`, { hint: 'omit --format' });
  if (options.sheet !== undefined)
    throw new InputError(`${file.name} is not a workbook, so it has no sheet ${JSON.stringify(options.sheet)}`, {
      hint: 'omit --set sheet',
    });
  const { format, isGuess } =
    typeof choice === 'string' ? { format: choice, isGuess: false } : unwrap(applyChoice(choice, file));
  options.summary.addFile(file.name, format);
  return { name: file.name, format, isGuess, lines: toLines(file, format, options) };
}

function toLines(file: OpenedInput, format: InputFormat, options: ReadOptions): AsyncIterable<Uint8Array> {
  const { name, bytes } = file;
  if (format === 'json') return splitArray(name, bytes);
  if (format !== 'csv') return hasReturnsOnly(file) ? toLineFeeds(bytes) : bytes;
  const { itemBytesMax, summary, skipRows = 0, isNamedField } = options;
  const dialect = unwrap(detectDialect(file, options));
  const { rows, later } = inspectTop(file, dialect, options);
  // Quotes around all names mark a header, unless the row is a title.
  const first = rows[0]?.fields ?? [];
  const isMarked = hasMarkedNames(file.head) && first.filter(Boolean).length === later?.row.fields.length;
  const isNamed = isNamedField !== undefined && first.some(isNamedField);
  checkHeaderRow(name, rows, isMarked ? undefined : later, options);
  const records = readRecords(bytes, {
    ...dialect,
    name,
    rowBytesMax: itemBytesMax,
    skippedLines: skipRows,
    onEmptyLines: (count) => summary.addEmptyLines(count),
  });
  const header = options.header ?? (hasMarkedNames(file.head) || isNamed || undefined);
  return formatRows(records, { name, header, summary, hasExactNames: quotedRow.test(file.head) });
}

/** Most inputs are text, so the libraries for workbooks are loaded late. */
async function* readSheet(file: OpenedInput, options: ReadOptions): AsyncGenerator<Uint8Array, void> {
  yield* (await import('./xlsx/read-sheet.js')).readSheet(file, options);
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
