/* Finds the rows that people put above a table. Such a row would otherwise become the header, and the real header an item. */
import { findDataField, isMissingValue, isNumeric } from './csv-head.js';

/** A row at the beginning of a table. */
export interface TopRow {
  /** Number of the line or row in the file, counted from 1. */
  readonly line: number;
  /** The fields, without spaces around them. At least one is not empty. */
  readonly fields: readonly string[];
}

/** Number of rows that are examined. */
export const topRowsMax = 200;

/** A row below the first one that looks like the names of the columns. */
export interface LaterHeader {
  readonly row: TopRow;
  /** False if the only sign is one word above numbers. It can also be a value, such as `absent`. */
  readonly isLikely: boolean;
}

/** Returns the row that looks like the header, unless that is the first row. */
export function findLaterHeader(given: readonly TopRow[]): LaterHeader | undefined {
  const rows = alignRows(given);
  const wider = findWiderRow(rows) ?? findRowAfterComments(rows);
  const found = wider === undefined ? findWordsAboveNumbers(rows) : { row: wider, isLikely: true };
  return found && { ...found, row: given[rows.indexOf(found.row)] ?? found.row };
}

/** A table can begin in any column, and a sheet omits the empty cells at the end of a row. Neither may change the outcome. */
function alignRows(rows: readonly TopRow[]): TopRow[] {
  const left = Math.min(...rows.map(({ fields }) => fields.findIndex(Boolean)));
  const right = Math.max(...rows.map(({ fields }) => fields.findLastIndex(Boolean)));
  return rows.map(({ line, fields }) => ({
    line,
    fields: Array.from({ length: right + 1 - left }, (_, at) => fields[left + at] ?? ''),
  }));
}

/** Finds the last row that begins a column: the rows above leave it empty, and most rows below fill it. */
function findWiderRow(rows: readonly TopRow[]): TopRow | undefined {
  const first = rows[0]?.fields ?? [];
  const isTitle = first.filter(Boolean).length === 1;
  // R and pandas give no name to the first column, which has the names of the rows.
  const seen = new Set(first.slice(1).every(Boolean) ? [0] : []);
  return rows
    .filter(({ fields }, at) => {
      const begun = listFilled(fields).filter((column) => !seen.has(column));
      for (const column of begun) seen.add(column);
      if (at === 0 || begun.length === 0) return false;
      const below = rows.slice(at + 1);
      if (!(isTitle && at === 1) && (below.length === 0 || !looksLikeNames(fields, below[0]?.fields))) return false;
      return begun.some((column) => 2 * below.filter((row) => row.fields[column]).length >= below.length);
    })
    .at(-1);
}

const listFilled = (fields: readonly string[]): number[] => fields.flatMap((field, at) => (field === '' ? [] : at));

const looksLikeNames = (fields: readonly string[], next?: readonly string[]): boolean =>
  findDataField(fields, next) === undefined;

/** Names such as `#id` and `#` begin no comment. */
function findRowAfterComments(rows: readonly TopRow[]): TopRow | undefined {
  const at = rows.findIndex(({ fields }) => !/^#[# ]/.test(fields[0] ?? ''));
  return at > 0 ? rows[at] : undefined;
}

/** Finds a row without numbers above columns of numbers. It must be the second row, or follow an empty row. */
function findWordsAboveNumbers(rows: readonly TopRow[]): LaterHeader | undefined {
  const at = rows.findLastIndex(({ line }, n) => n === 1 || (n < 20 && line > (rows[n - 1]?.line ?? line) + 1));
  for (const index of new Set([at, 1])) {
    const row = rows[index];
    const below = rows.slice(index + 1);
    if (row === undefined || below.length < 2 || row.fields.some(isNumeric)) continue;
    const above = row.fields.filter((_, column) => below.every(({ fields }) => isNumeric(fields[column] ?? '')));
    const words = above.filter((field) => !isMissingValue(field));
    // A marker of missing values, such as `unknown`, is the same in all columns. A row of units has nothing above the other columns.
    const hasOnlyUnits = above.length < row.fields.length && words.length === row.fields.filter(Boolean).length;
    if (words.length > 0) return { row, isLikely: new Set(above).size > 1 || hasOnlyUnits };
  }
  return undefined;
}
