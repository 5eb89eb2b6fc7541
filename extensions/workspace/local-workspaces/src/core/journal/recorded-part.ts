/* The results of a part whose changes a remote node has returned. A later attempt commits them, and runs none of their items (ADR 28). */
import type { FilledRow } from '@das/executor-core';

const lineEnd = 0x0a;

/** Returns the result of each item. A result that is larger than a page has several rows. */
export function splitRecordedRows(rows: readonly FilledRow[]): Map<number, Uint8Array[]> {
  const lines = new Map<number, Uint8Array[]>();
  let item = 0;
  for (const { row, chunks } of rows.filter((one) => one.row.kind === 'map')) {
    if (row.seq === 0) item = row.from;
    for (const chunk of chunks)
      for (let at = 0; at < chunk.length;) {
        const end = chunk.indexOf(lineEnd, at) + 1;
        lines.set(item, [...(lines.get(item) ?? []), chunk.subarray(at, end || undefined)]);
        [at, item] = end === 0 ? [chunk.length, item] : [end, item + 1];
      }
  }
  return lines;
}
