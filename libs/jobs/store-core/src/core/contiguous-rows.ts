import type { ReplyOf, readOutput } from '@das/contracts';

/** Position of a row in the order of a result. */
export type RowPosition = { readonly from: number; readonly seq: number };

type Row = ReplyOf<typeof readOutput>['rows'][number];

/**
 * The position of a reader. `bytes`: the size of the rows that it has read from the current page. `last`: the last row that it has read.
 * `reach`: the first item that it has not read.
 */
export interface ReadPosition {
  readonly bytes: number;
  readonly last: RowPosition | undefined;
  readonly reach: number;
}

/**
 * Returns how far the rows can be read without a gap. With `byItem`, a missing item is a gap. `byItem` is false for the rows of steps
 * (`gather`, `main`), which have no gaps.
 */
export function takeContiguousRows(
  rows: readonly Row[],
  before: Omit<ReadPosition, 'bytes'>,
  byItem: boolean,
): ReadPosition {
  let { last, reach } = before;
  let bytes = 0;
  for (const row of rows) {
    if (byItem && row.from > reach) break;
    bytes += row.bytes;
    reach = row.to;
    last = { from: row.from, seq: row.seq };
  }
  return { bytes, last, reach };
}
