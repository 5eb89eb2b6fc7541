/* The results of a part whose changes a copy has returned. A later attempt commits them, and runs none of their items (ADR 107). */
import type { CommitRequest, Range } from '@das/contracts';
import type { FilledRow } from '../rows.js';

export interface RecordedPart {
  readonly outcome: Pick<CommitRequest, 'done' | 'failures' | 'unfinished' | 'busyMs' | 'sealed' | 'fatal'>;
  readonly rows: readonly FilledRow[];
}

const lineEnd = 0x0a;

/** Returns the result of each item. A result that is larger than a page has several rows. */
function splitLines(rows: readonly FilledRow[]): Map<number, Uint8Array[]> {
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

/** The results that a part takes from earlier jobs, and the ranges into which its other items are divided. */
export interface Inheritance {
  /** The pieces of the lines of the first items. */
  readonly lines: readonly (readonly Uint8Array[])[];
  readonly unfinished: readonly Range[];
}

/**
 * A retry cuts other parts than the job before it. So a part takes the results of its first items, or else it is divided before the first
 * item that has a result. Returns undefined if no item has one.
 */
export function findInheritance({ from, to }: Range, records: readonly RecordedPart[]): Inheritance | undefined {
  const known = new Map(records.flatMap(({ rows }) => [...splitLines(rows)]));
  const first = [...known.keys()].reduce((least, item) => (item >= from && item < least ? item : least), to);
  if (first === to) return undefined;
  if (first > from)
    return {
      lines: [],
      unfinished: [
        { from, to: first },
        { from: first, to },
      ],
    };
  const lines: Uint8Array[][] = [];
  while (from + lines.length < to && known.has(from + lines.length)) lines.push(known.get(from + lines.length)!);
  return { lines, unfinished: from + lines.length < to ? [{ from: from + lines.length, to }] : [] };
}
