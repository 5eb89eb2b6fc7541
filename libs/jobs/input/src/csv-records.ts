import { finished } from 'node:stream/promises';
import { type CsvError, type Options, parse } from 'csv-parse';
import type { Dialect } from './core/table-dialect.js';
import { InputError } from './input-error.js';

export interface RecordOptions extends Dialect {
  /** Name of the file, for errors. */
  readonly name: string;
  readonly rowBytesMax: number;
  /** Number of lines of the file before the bytes. */
  readonly skippedLines: number;
  /** Called with the number of empty lines between two values of a table with one column. */
  readonly onEmptyLines: (count: number) => void;
}

/** The fields of a row. As in Postgres, an empty field is null unless it has quotes. */
export type Row = readonly (string | null)[];

/** A record as the parser reports it with the option `raw`. */
interface RawRecord {
  readonly record: string[];
  readonly raw: string;
}

const tooLong = 'is too long for an item, or has a quoted field without an end';
const otherLength = 'does not have as many fields as the first row';
const reasons: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: 'has a quoted field without an end',
  CSV_MAX_RECORD_SIZE: tooLong,
};

/**
 * Yields the rows of a table, as many as each chunk completes. Omits rows that have only delimiters and spaces. Each character of a field
 * stands for one byte (Latin-1). With UTF-8, the parser would replace invalid bytes without an error.
 * @throws InputError with the line on which a damaged row begins; any error of the stream.
 */
export async function* readRecords(
  bytes: AsyncIterable<Uint8Array>,
  options: RecordOptions,
): AsyncGenerator<Row[], void> {
  const rows: Row[] = [];
  /** The position of the parser after the last row, and the size of the chunks that have completed no row since then. */
  let last = { lines: options.hasDeclaration ? 1 : 0, emptyLines: 0, openBytes: 0 };
  /** The parser counts a Windows line end inside a quoted field as two lines. */
  let surplusLines = 0;
  /** The number of fields in the first row. */
  let width = 0;
  /** The number of empty lines since the last row. */
  let gap = 0;
  const createError = (reason: string): InputError =>
    createRowError(options, last.lines - surplusLines + 1 + parser.info.empty_lines - last.emptyLines, reason);
  const addRow = (fields: Row): void => {
    if (width === 1 && gap > 0) options.onEmptyLines(gap);
    width ||= fields.length;
    if (fields.length !== width) throw createError(otherLength);
    rows.push(fields);
    gap = 0;
  };
  const takeRow = (row: RawRecord): null => {
    if (options.hasQuotes && hasBrokenQuote(row)) throw createError('has text after the end of a quoted field');
    gap += parser.info.empty_lines - last.emptyLines;
    if (isBlank(row, options.hasQuotes)) gap += 1;
    else addRow(toFields(row, options));
    if (parser.info.lines > last.lines + 1) surplusLines += row.record.join().split('\r\n').length - 1;
    last = { lines: parser.info.lines, emptyLines: parser.info.empty_lines, openBytes: 0 };
    return null;
  };
  // The types of the parser do not describe the records of the option `raw`.
  const parser = parse({ ...toParserOptions(options), on_record: takeRow as () => null });
  const ended = finished(parser.resume());
  ended.catch(() => undefined);
  try {
    for await (const chunk of bytes) {
      last.openBytes += chunk.length;
      await new Promise<void>((resolve, reject) => parser.write(chunk, (error) => (error ? reject(error) : resolve())));
      // The limit of the parser counts only the text of the fields. A row of delimiters could fill the memory.
      if (last.openBytes > options.rowBytesMax) throw createError(tooLong);
      yield rows.splice(0);
    }
    parser.end();
    await ended;
    yield rows;
  } catch (error) {
    const { code, message } = error as CsvError;
    throw String(code).startsWith('CSV_') ? createError(reasons[code] ?? `is not CSV: ${message}`) : error;
  } finally {
    parser.destroy();
  }
}

const toParserOptions = ({ delimiter, hasQuotes, hasDeclaration, isPadded, rowBytesMax }: RecordOptions): Options => ({
  // The option `trim` of the parser would remove bytes that belong to characters of UTF-8.
  delimiter: [...(isPadded ? [`${delimiter} `] : []), delimiter].map((text) => Buffer.from(text)),
  relax_column_count: true,
  quote: hasQuotes ? '"' : false,
  // A quote inside a field is an ordinary character, as in `27" screen`.
  relax_quotes: true,
  raw: true,
  from_line: hasDeclaration ? 2 : 1,
  skip_empty_lines: true,
  max_record_size: rowBytesMax,
  // By default, the parser accepts only the kind of line end that it finds first. A file that was joined from several files can contain
  // different kinds.
  record_delimiter: ['\r\n', '\n', '\r'],
  encoding: 'latin1',
});

const isBlank = ({ record, raw }: RawRecord, hasQuotes: boolean): boolean =>
  record.every((field) => /^[ \t]*$/.test(field)) && !(hasQuotes && raw.includes('"'));

/** The option `cast` of the parser also shows which fields have quotes, but it creates an object for each field. */
function toFields({ record, raw }: RawRecord, { hasQuotes, isPadded }: Dialect): Row {
  if (!isPadded && !record.includes('')) return record;
  // `raw` begins with the skipped empty lines, and has one byte of each delimiter.
  let at = raw.search(/[^\r\n]/);
  return record.map((field) => {
    const isQuoted = hasQuotes && raw[at] === '"';
    at += (isQuoted ? field.replaceAll('"', '""').length + 2 : field.length) + 1;
    if (isQuoted) return field;
    if (!isPadded) return field || null;
    const text = trimSpaces(field);
    // The parser does not see a quote after several spaces.
    const inner = text.slice(1, -1).replaceAll('""', '"');
    return hasQuotes && text === `"${inner.replaceAll('"', '""')}"` ? inner : text || null;
  });
}

/** Unlike `trim`, this function keeps the bytes of other characters. */
export function trimSpaces(field: string): string {
  let end = field.length;
  while (field[end - 1] === ' ') end -= 1;
  return field.slice(0, end).replace(/^ +/, '');
}

/**
 * Returns whether text follows the closing quote of a field. With `relax_quotes`, the parser accepts this and keeps the opening quote. Two
 * stray quotes would then join all rows between them.
 */
function hasBrokenQuote({ record, raw }: RawRecord): boolean {
  let at = 0;
  for (const field of record) {
    if (field.startsWith('"')) at = raw.indexOf(`"${field.replaceAll('"', '""')}"`, at) + 1;
    if (field.startsWith('"') && at === 0) return true;
  }
  return false;
}

function createRowError({ name, hasQuotes, skippedLines }: RecordOptions, at: number, reason: string): InputError {
  const line = skippedLines + at;
  const hasOtherLength = reason === otherLength;
  const dialect = hasQuotes ? 'name the --colsep' : 'use --format csv --colsep tab if fields are quoted';
  return new InputError(`${name}, line ${line} ${reason}`, {
    line,
    expected: hasOtherLength ? 'rows with the same number of fields as the first row' : 'a row of CSV',
    hint: `correct the row${hasOtherLength ? ' (remove it if it is a note)' : ''}, ${dialect}, or use --format lines to get each line as text`,
  });
}
