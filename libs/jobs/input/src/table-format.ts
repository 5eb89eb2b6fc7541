import type { Column } from './core/table.js';

/** Writes one file. Each method returns its next bytes. Cells are JSON texts. */
export interface TableWriter {
  write(rows: readonly (readonly string[])[]): Uint8Array;
  finish(): Uint8Array;
}

/** A file format for tables. */
export interface TableFormat<Kind> {
  /** Size of the rows that are written together (characters of JSON). */
  readonly groupChars: number;
  /** Returns what the format must know about a cell before the file begins. @throws TableError. */
  readonly classify: (json: string) => Kind;
  /** Begins a file. `hasBlankRow` is true if all cells of some row are null. @throws TableError. */
  readonly open: (columns: readonly Column<Kind>[], hasBlankRow: boolean) => TableWriter;
}

/** A format cannot hold the values unchanged. Nothing was written. The caller can use JSON lines instead. */
export class TableError extends Error {
  override readonly name = 'TableError';
}

/** Returns whether UTF-8 can represent a text, which excludes lone surrogates. */
export const isUnicode = (text: string): boolean => !/\p{Surrogate}/u.test(text);
