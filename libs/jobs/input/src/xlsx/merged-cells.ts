import { parseColumn } from '../core/sheet-cells.js';

/** Maximum number of merged ranges in a sheet, because they are in memory. */
const rangesMax = 2 ** 20;

/** The columns and the last row of a range. */
interface Range {
  readonly left: number;
  readonly right: number;
  readonly bottom: number;
}

/** A range with its value, which the file stores only in the first cell. */
export interface FilledRange extends Range {
  readonly text: string;
}

/** The merged cells of a sheet. */
export class MergedCells {
  readonly #byTop = new Map<number, Range[]>();
  #count = 0;
  #open: FilledRange[] = [];

  /** Adds a range such as `A2:A3`. @throws Error if there are too many. */
  add(reference: string): void {
    const [, first = '', top, last = '', bottom] = /^([A-Z]{1,3})(\d+):([A-Z]{1,3})(\d+)$/.exec(reference) ?? [];
    if (top === undefined) return;
    if (++this.#count > rangesMax) throw new Error(`it has more than ${rangesMax} merged ranges`);
    const range = { left: parseColumn(first), right: parseColumn(last), bottom: Number(bottom) };
    this.#byTop.getOrInsert(Number(top), []).push(range);
  }

  /** Returns the ranges with a value that cover a row. Call it for each row, in order. */
  enterRow(line: number, cells: readonly (string | null)[]): readonly FilledRange[] {
    this.#open = this.#open.filter(({ bottom }) => bottom >= line);
    for (const range of this.#byTop.get(line) ?? []) {
      const text = cells[range.left];
      if (text) this.#open.push({ ...range, text });
    }
    this.#byTop.delete(line);
    return this.#open;
  }
}
