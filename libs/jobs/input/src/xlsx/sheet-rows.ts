import { formatColumn, formatNumber, parseColumn, sheetLimits } from '../core/sheet-cells.js';
import { InputError } from '../input-error.js';
import { type XmlHandler, createSizeError, workbookLimits } from './archive.js';
import { type Sheet, type Workbook, TextRuns } from './workbook.js';

/** A row with at least one value. Each character of a cell stands for one byte, as in the rows of a CSV file. */
export interface SheetRow {
  /** Number of the row, counted from 1. */
  readonly line: number;
  readonly cells: readonly (string | null)[];
}

type Attributes = Parameters<XmlHandler['open']>[1];

/** Yields the rows that each piece of a sheet completes. @throws InputError for a row that gives no item; the errors of the archive. */
export async function* readSheetRows(
  workbook: Workbook,
  sheet: Sheet,
  rowBytesMax: number,
): AsyncGenerator<SheetRow[], void> {
  const reader = new RowReader(workbook, rowBytesMax);
  for await (const _ of workbook.archive.parse(sheet.path, workbookLimits.sheetBytes, reader))
    yield reader.rows.splice(0);
}

class RowReader implements XmlHandler {
  readonly rows: SheetRow[] = [];
  readonly #runs = new TextRuns();
  #line = 0;
  #column = -1;
  #cells: (string | null)[] = [];
  #cell: Attributes = {};
  #hasFormula = false;
  #rowBytes = 0;
  #sheetBytes = 0;

  constructor(
    private readonly workbook: Workbook,
    private readonly rowBytesMax: number,
  ) {}

  open(name: string, attributes: Attributes): void {
    this.#runs.setOpen(name, true);
    const reference = attributes['r'];
    if (name === 'c') {
      this.#cell = attributes;
      this.#hasFormula = false;
      this.#column = reference === undefined ? this.#column + 1 : parseColumn(reference);
      if (this.#column < 0 || this.#column >= sheetLimits.columns) throw new Error('a cell is outside of its sheet');
    } else if (name === 'f') this.#hasFormula = true;
    else if (name === 'row') {
      this.#line = Number(reference) || this.#line + 1;
      this.#cells = [];
      this.#column = -1;
      this.#rowBytes = 0;
    }
  }

  text(text: string): void {
    this.#runs.add(text);
  }

  close(name: string): void {
    this.#runs.setOpen(name, false);
    if (name === 'c') this.#addCell(this.#toText(this.#runs.take()));
    else if (name === 'row' && this.#cells.some((cell) => /[^ \t]/.test(cell ?? '')))
      this.rows.push({ line: this.#line, cells: this.#cells });
  }

  #toText(stored: string): string {
    const { t: type = 'n', s: style = 0 } = this.#cell;
    const { styles, texts, isFrom1904, archive } = this.workbook;
    if (stored === '' && this.#hasFormula && type !== 'str')
      throw new InputError(
        `${archive.name}, cell ${formatColumn(this.#column)}${this.#line} has a formula without a stored result`,
        { line: this.#line, hint: 'open the file in a spreadsheet, and save it again' },
      );
    if (stored === '') return '';
    if (type === 's') return texts.get(Number(stored));
    if (type === 'b') return String(stored === '1' || stored === 'true');
    const text = type === 'n' ? formatNumber(stored, styles[Number(style)] ?? 0, isFrom1904) : stored;
    return Buffer.byteLength(text) === text.length ? text : Buffer.from(text).toString('latin1');
  }

  /** Many cells can refer to one long text. So the limits also apply to the values, and to the gaps between them. */
  #addCell(text: string): void {
    if (text === '') return;
    const { name } = this.workbook.archive;
    const bytes = text.length + Math.max(0, this.#column - this.#cells.length);
    if ((this.#rowBytes += bytes) > this.rowBytesMax)
      throw new InputError(`${name}, row ${this.#line} is too long for an item`, { line: this.#line });
    if ((this.#sheetBytes += bytes) > workbookLimits.sheetBytes)
      throw createSizeError(name, 'has a sheet that unpacks to', workbookLimits.sheetBytes);
    while (this.#cells.length < this.#column) this.#cells.push(null);
    this.#cells[this.#column] = text;
  }
}
