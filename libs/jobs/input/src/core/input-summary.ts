import type { InputFormat } from './detect-format.js';

/** The name of the items of each format, in messages. */
export const units: Readonly<Record<InputFormat, string>> = {
  ndjson: 'JSON lines',
  json: 'elements',
  csv: 'rows',
  lines: 'lines',
};

/** Maximum length of the list of columns in a summary, in characters. */
const columnCharsMax = 200;
const remarksMax = 3;

/** Describes how the files of an input were read, for example `rows of towns.csv (id, name, lat)`. */
export class InputSummary {
  /** Number of files so far. */
  files = 0;
  /** The number because of which lines of numbers are read as text. */
  changingNumber: string | undefined;
  /** Pairs of a column of the first workbook and a type of its cells. They are known before its first item. */
  columnTypes: string[][] | undefined;
  #name = '';
  readonly #units = new Set<string>();
  /** The columns of the tables. Undefined if there is no table. */
  #columns: string | undefined;
  #hasOtherColumns = false;
  #emptyLines = 0;
  readonly #remarks: string[] = [];

  /** Counts the empty lines between the values of a table with one column. Each can also be meant as an empty cell. */
  addEmptyLines(count: number): void {
    this.#emptyLines += count;
  }

  /** Adds a sentence about a row that is possibly not meant as an item. Only the first few are kept. */
  addRemark(text: string): void {
    if (this.#remarks.length < remarksMax) this.#remarks.push(text);
  }

  addFile(name: string, format: InputFormat): void {
    this.files += 1;
    this.#name = name;
    // The command line sends the rows of a Parquet file as JSON lines.
    this.#units.add(/\.parquet$/i.test(name) ? units.csv : units[format]);
  }

  /** Adds an input whose items are files. `name` describes this input. */
  addList(name: string): void {
    this.files += 1;
    this.#name = name;
  }

  addColumns(columns: readonly string[]): void {
    const text = columns.join(', ');
    const shown = text.length > columnCharsMax ? `${text.slice(0, columnCharsMax)}…` : text;
    this.#hasOtherColumns ||= this.#columns !== undefined && this.#columns !== shown;
    this.#columns = shown;
  }

  /** Returns the sentences about skipped lines, and about rows that are possibly not meant as items. */
  listRemarks(): string[] {
    const empty = this.#emptyLines === 1 ? '1 empty line is' : `${this.#emptyLines} empty lines are`;
    const skipped = this.#emptyLines === 0 ? [] : [`${empty} skipped (write "" for an empty item)`];
    return [...skipped, ...this.#remarks];
  }

  toString(): string {
    if (this.#units.size === 0) return this.#name;
    const columns = this.#columns === undefined || this.#hasOtherColumns ? '' : ` (${this.#columns})`;
    const source = this.files === 1 ? this.#name : `${this.files} files`;
    const number = this.changingNumber?.slice(0, columnCharsMax);
    const remark =
      number === undefined
        ? ''
        : `; they are text, because ${number} would change as a number (--format ndjson reads numbers)`;
    const main = `${[...this.#units].join(' and ')} of ${source}${columns}${remark}`;
    return [main, ...this.listRemarks()].join('; ');
  }
}
