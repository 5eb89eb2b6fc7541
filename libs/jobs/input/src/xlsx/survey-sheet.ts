import { nameCellType, toTypedCell } from '../core/sheet-cells.js';
import { trimSpaces } from '../csv-records.js';
import { nameColumn } from '../csv-rows.js';
import type { MergedCells } from './merged-cells.js';
import { type RowOptions, type SheetRow, readSheetRows } from './sheet-rows.js';
import type { Sheet, Workbook } from './workbook.js';

/** What only the whole sheet shows. */
interface Survey {
  readonly merged: MergedCells;
  /** Pairs of a column and a type of its cells. */
  readonly columnTypes: string[][];
}

/** Reads a sheet without keeping its rows. Yields no bytes, but shows its progress in that way. @throws the errors of its rows. */
export async function* surveySheet(
  workbook: Workbook,
  sheet: Sheet,
  options: RowOptions,
): AsyncGenerator<Uint8Array, Survey> {
  const types = new ColumnTypes();
  const batches = readSheetRows(workbook, sheet, options);
  for (;;) {
    const next = await batches.next();
    if (next.done === true) return { merged: next.value, columnTypes: options.header === false ? [] : types.list() };
    for (const row of next.value) if (row.line > (options.skipRows ?? 0)) types.learn(row);
    yield new Uint8Array();
  }
}

/** The values of items are text. So a column keeps a type only if none of its texts, such as the ID `123`, looks like that type. */
class ColumnTypes {
  #names: SheetRow['cells'] | undefined;
  readonly #isKept: Map<string, boolean>[] = [];

  learn({ cells, isTyped }: SheetRow): void {
    this.#names ??= cells;
    if (this.#names === cells) return;
    for (const [column, text] of cells.entries()) {
      const type = text === null ? undefined : toTypedCell(text)?.type;
      if (type === undefined) continue;
      const own = (this.#isKept[column] ??= new Map());
      const name = nameCellType(type);
      own.set(name, own.get(name) !== false && isTyped[column] === true);
    }
  }

  list(): string[][] {
    return this.#isKept.flatMap((own, column) => {
      const name = Buffer.from(nameColumn(trimSpaces(this.#names?.[column] ?? ''), column), 'latin1').toString();
      return [...own].flatMap(([type, isKept]) => (isKept ? [[name, type]] : []));
    });
  }
}
