import type { Column, Table } from './core/table.js';

/** Writes one file. Each method returns its next bytes. Cells are JSON texts. */
export interface TableWriter {
  write(rows: readonly (readonly string[])[]): Uint8Array;
  finish(): Uint8Array;
}

/** A file format for tables. */
export interface TableFormat<Kind> {
  /** Size of the rows that are written together (characters of JSON). */
  readonly groupChars: number;
  /** Returns what the format must know about a cell before the file begins. A cell of an item comes with its field. @throws TableError. */
  readonly classify: (json: string, itemField?: string) => Kind;
  /** Returns whether the format changes a cell, so that no spreadsheet runs it. */
  readonly isGuarded?: (json: string) => boolean;
  /** Begins a file. @throws TableError. */
  readonly open: (
    columns: readonly Column<Kind>[],
    table: Pick<Table<Kind>, 'hasBlankRow' | 'rowCount'>,
  ) => TableWriter;
}

/** What a table of results takes over from the input of its job. */
export interface TableForm {
  readonly hasSemicolons?: boolean | undefined;
  readonly hasByteOrderMark?: boolean | undefined;
  readonly hasCrlf?: boolean | undefined;
  /** Pairs of a column of a Parquet file or a workbook, and the name of a type of its cells. */
  readonly columnTypes?: string[][] | undefined;
}

export interface WriteOptions {
  readonly form?: TableForm | undefined;
  /** True if a program reads the CSV or TSV file. A text that looks like a formula then stays unchanged. */
  readonly rawCells?: boolean | undefined;
  /** Called before the first byte of CSV or TSV, with the number of cells that get an apostrophe. */
  readonly onGuarded?: ((count: number) => void) | undefined;
}

/** Returns the text of a cell. Any value other than a text is shown as JSON. */
export const toCellText = (json: string): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);

/** A format cannot hold the values unchanged. Nothing was written. The caller can use JSON lines instead. */
export class TableError extends Error {
  override readonly name = 'TableError';
}

/** Returns whether UTF-8 can represent a text, which excludes lone surrogates. */
export const isUnicode = (text: string): boolean => !/\p{Surrogate}/u.test(text);
