import { findDataField } from './core/csv-head.js';
import type { InputSummary } from './core/input-summary.js';
import { type Row, trimSpaces } from './csv-records.js';
import { InputError } from './input-error.js';

export interface TableOptions {
  /** Name of the file, for errors. */
  readonly name: string;
  /** Whether the first row contains the names of the columns. If undefined, a first row that looks like data is rejected. */
  readonly header: boolean | undefined;
  /** True if the names have quotes. Otherwise, spaces around a name are removed. */
  readonly hasExactNames: boolean;
  readonly summary: InputSummary;
}

type FormatRow = (row: Row) => string;

/**
 * Yields each row of a table as a line of JSON: an object with the names of the columns, or an array if the table has no header. All values
 * are text or null, so that leading zeros remain. Each character of a field stands for one byte.
 * @throws InputError if the first row is not a header; any error of `records`.
 */
export async function* formatRows(
  records: AsyncIterable<readonly Row[]>,
  options: TableOptions,
): AsyncGenerator<Uint8Array, void> {
  let names: Row | undefined;
  let last: Row | undefined;
  let format: FormatRow | undefined = options.header === false ? (row) => JSON.stringify(row) : undefined;
  for await (const rows of records) {
    let text = '';
    last = rows.at(-1) ?? last;
    for (const row of rows) {
      if (format === undefined && names === undefined) names = row;
      else text += `${(format ??= readHeader(names ?? [], row, options))(row)}\n`;
      if (text.length < textCharsMin) continue;
      yield Buffer.from(text, 'latin1');
      text = '';
    }
    yield Buffer.from(text, 'latin1');
  }
  if (format === undefined && names !== undefined) readHeader(names, undefined, options);
  const label = format && last?.find(Boolean);
  if (label && totalLabel.test(label)) options.summary.addRemark(`the last row, "${label}", is an item too`);
}

/** Matches the first field of a row with the sums of a table. */
const totalLabel = /^(?:(?:grand )?totals?|sum|summe|gesamt):?$/i;

/**
 * The text of the converted rows is yielded when it has at least this length (characters). So a large file is never completely in memory.
 */
const textCharsMin = 64 * 1024;

/**
 * Checks the first row, and returns the function that formats the other rows. A column without a name is called `column N`. Its empty
 * fields are left out, because spreadsheets export unused columns.
 */
function readHeader(
  top: Row,
  second: Row | undefined,
  { name, header, hasExactNames, summary }: TableOptions,
): FormatRow {
  const first = hasExactNames ? toTexts(top) : toTexts(top).map(trimSpaces);
  const data = header === undefined ? findDataField(first, toTexts(second)) : undefined;
  if (data !== undefined)
    throw new InputError(`the first row of ${name} looks like data: ${decode(data).slice(0, 100)}`, {
      expected: 'a first row with the names of the columns',
      hint: 'use --header off to get each row as a list, or --header on if the first row contains the names',
    });
  const names = first.map(nameColumn);
  checkNames(name, names);
  summary.addColumns(first.filter((field) => field !== '').map(decode));
  const keys = names.map((field) => `${JSON.stringify(field)}:`);
  return (row) => {
    // A row of a sheet can be longer than the first one.
    const members = row.map((field, at) =>
      field || first[at] ? `${keys[at] ?? `"column ${at + 1}":`}${JSON.stringify(field)}` : '',
    );
    return `{${members.filter((member) => member !== '').join(',')}}`;
  };
}

/** Returns the name of a column that is counted from 0. */
export const nameColumn = (field: string, at: number): string => field || `column ${at + 1}`;

const toTexts = (row: Row = []): string[] => row.map((field) => field ?? '');

const decode = (field: string): string => Buffer.from(field, 'latin1').toString();

function checkNames(name: string, names: readonly string[]): void {
  const seen = new Set<string>();
  const twice = names.find((column) => seen.size === seen.add(column).size);
  if (twice === undefined) return;
  throw new InputError(`the first row of ${name} contains ${JSON.stringify(decode(twice))} twice`, {
    expected: 'a first row with a different name for each column',
    hint: 'rename one of the columns, or use --header off to get each row as a list',
  });
}
