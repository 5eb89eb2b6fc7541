import { formatColumn, parseColumn, sheetLimits } from '../core/sheet-cells.js';
import type { FormatOptions } from '../core/table-dialect.js';
import { InputError } from '../input-error.js';
import { type XmlHandler, createSizeError, workbookLimits } from './archive.js';
import { MergedCells } from './merged-cells.js';
import { formatNumber } from './number-formats.js';
import { type Sheet, type Workbook, TextRuns, isTrue } from './workbook.js';

/** A row with at least one value. Each character of a cell stands for one byte, as in the rows of a CSV file. */
export interface SheetRow {
  /** Number of the row, counted from 1. */
  readonly line: number;
  readonly cells: readonly (string | null)[];
  /** For each column, true if its cell is a number, a time or a boolean. A code such as a postcode is text. */
  readonly isTyped: readonly boolean[];
}

export interface RowOptions extends Pick<FormatOptions, 'header' | 'skipRows'> {
  readonly itemBytesMax: number;
}

type Attributes = Parameters<XmlHandler['open']>[1];

/**
 * Yields the rows that each piece of a sheet completes. Returns the merged cells, which the file lists after its rows. If they are given
 * to a second call, it fills them.
 * @throws InputError for a row that gives no item; the errors of the archive.
 */
export async function* readSheetRows(
  workbook: Workbook,
  sheet: Sheet,
  options: RowOptions,
  merged?: MergedCells,
): AsyncGenerator<SheetRow[], MergedCells> {
  const reader = new RowReader(workbook, options, merged);
  for await (const _ of workbook.archive.parse(sheet.path, workbookLimits.sheetBytes, reader))
    yield reader.rows.splice(0);
  return reader.found;
}

class RowReader implements XmlHandler {
  readonly rows: SheetRow[] = [];
  readonly found = new MergedCells();
  readonly #runs = new TextRuns();
  #line = 0;
  #column = -1;
  #cells: (string | null)[] = [];
  #isTyped: boolean[] = [];
  /** The first row that is not skipped. */
  #top: readonly (string | null)[] | undefined;
  #cell: Attributes = {};
  #hasFormula = false;
  /** The content of the elements `v` and `is` of the cell. */
  #value: string | undefined;
  #inlineText: string | undefined;
  #rowBytes = 0;
  #sheetBytes = 0;

  constructor(
    private readonly workbook: Workbook,
    private readonly options: RowOptions,
    private readonly merged: MergedCells | undefined,
  ) {}

  open(name: string, attributes: Attributes): void {
    this.#runs.setOpen(name, true);
    const reference = attributes['r'];
    if (name === 'c') {
      this.#cell = attributes;
      this.#hasFormula = false;
      this.#value = this.#inlineText = undefined;
      this.#column = reference === undefined ? this.#column + 1 : parseColumn(reference);
      if (this.#column < 0 || this.#column >= sheetLimits.columns) throw new Error('a cell is outside of its sheet');
    } else if (name === 'f') this.#hasFormula = true;
    else if (name === 'mergeCell' && this.merged === undefined) this.found.add(attributes['ref'] ?? '');
    else if (name === 'row') {
      this.#line = Number(reference) || this.#line + 1;
      this.#cells = [];
      this.#isTyped = [];
      this.#column = -1;
      this.#rowBytes = 0;
    }
  }

  text(text: string): void {
    this.#runs.add(text);
  }

  close(name: string): void {
    this.#runs.setOpen(name, false);
    if (name === 'v') this.#value = this.#runs.take();
    else if (name === 'is') this.#inlineText = this.#runs.take();
    else if (name === 'c') this.#addCell();
    else if (name === 'row' && this.#cells.some((cell) => /[^ \t]/.test(cell ?? ''))) this.#addRow();
  }

  get #isSkipped(): boolean {
    return this.#line <= (this.options.skipRows ?? 0);
  }

  #addCell(): void {
    const { t: type = 'n', s: styleId = 0 } = this.#cell;
    const { styles, texts, isFrom1904 } = this.workbook;
    const stored = type === 'inlineStr' ? (this.#inlineText ?? this.#value) : (this.#value ?? this.#inlineText);
    if (this.#hasFormula && !this.#isSkipped) this.#checkResult(stored, type);
    if (!stored) return;
    const style = styles[Number(styleId)] ?? 'amount';
    let text = stored;
    if (type === 'n') text = formatNumber(stored, style, isFrom1904);
    else if (type === 'b') text = String(isTrue(stored));
    this.#isTyped[this.#column] = type === 'b' || type === 'd' || (type === 'n' && typeof style === 'string');
    this.#setCell(this.#column, type === 's' ? texts.get(Number(stored)) : toBytes(text));
  }

  /** Only a text can be an empty result. LibreOffice keeps the stale results of most files, unless the user asks for new ones. */
  #checkResult(stored: string | undefined, type: string): void {
    const { archive, hasStaleResults } = this.workbook;
    if (!hasStaleResults && stored !== undefined && (stored !== '' || type === 'str')) return;
    throw new InputError(
      `${archive.name}, cell ${formatColumn(this.#column)}${this.#line} has a formula that was not calculated`,
      {
        line: this.#line,
        hint: 'open the file in a spreadsheet, and save it again; in LibreOffice, press Ctrl+Shift+F9 before you save',
      },
    );
  }

  /** Fills the merged cells of a row. A title or a name is not repeated to its right, and a value only in columns with a name. */
  #addRow(): void {
    const cells = this.#cells;
    for (const { left, right, text } of this.merged?.enterRow(this.#line, cells) ?? []) {
      this.#count(1 + Math.max(0, right - left));
      for (let column = left; column <= right; column += 1)
        if (column === left || this.options.header === false || this.#top?.[column]) this.#setCell(column, text);
    }
    if (!this.#isSkipped) this.#top ??= cells;
    this.rows.push({ line: this.#line, cells, isTyped: this.#isTyped });
  }

  #setCell(column: number, text: string): void {
    if (text === '' || this.#cells[column] === text) return;
    this.#count(text.length + Math.max(0, column - this.#cells.length));
    while (this.#cells.length < column) this.#cells.push(null);
    this.#cells[column] = text;
  }

  /** Many cells can refer to one long text. So the limits also apply to the values, and to the gaps between them. */
  #count(bytes: number): void {
    const { name } = this.workbook.archive;
    if ((this.#rowBytes += bytes) > this.options.itemBytesMax)
      throw new InputError(`${name}, row ${this.#line} is too long for an item`, { line: this.#line });
    if ((this.#sheetBytes += bytes) > workbookLimits.sheetBytes)
      throw createSizeError(name, 'has a sheet that unpacks to', workbookLimits.sheetBytes);
  }
}

const toBytes = (text: string): string =>
  Buffer.byteLength(text) === text.length ? text : Buffer.from(text).toString('latin1');
