import type { OutputRow } from '@das/contracts';

/** A stored block with its uncompressed bytes. */
export interface ItemBlock {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

const newline = 10;

/**
 * Returns the lines of the items [from, to) from consecutive blocks, up to the size of a page. The returned `to` is the end of the page.
 * The page also ends before a missing block.
 */
export function takeItemsPage(
  blocks: Iterable<ItemBlock>,
  from: number,
  to: number,
  pageBytes: number,
): { to: number; pieces: Uint8Array[] } {
  const pieces: Uint8Array[] = [];
  let at = from;
  let left = pageBytes;
  for (const block of blocks) {
    if (at >= to || block.from > at) break;
    if (block.to <= at) continue;
    const start = findLineStart(block.bytes, at - block.from);
    const fitted = fitLines(block.bytes, start, Math.min(to, block.to) - at, left);
    if (fitted.lines > 0) pieces.push(block.bytes.subarray(start, fitted.end));
    at += fitted.lines;
    left -= fitted.end - start;
    if (at < Math.min(to, block.to)) break;
  }
  return { to: at, pieces };
}

const linesPerMark = 128;
/** The start of every 128th line of a block. A block can have 100,000 lines, and thousands of parts read it. */
const marksOfBlocks = new WeakMap<Uint8Array, number[]>();

/** Returns the position of a line, or the length of `bytes` if there are fewer lines. The bytes must never change. */
function findLineStart(bytes: Uint8Array, line: number): number {
  const marks = marksOfBlocks.get(bytes) ?? [0];
  const mark = Math.floor(line / linesPerMark);
  if (mark > 0) marksOfBlocks.set(bytes, marks);
  while (marks.length <= mark) marks.push(skipLines(bytes, marks.at(-1)!, linesPerMark));
  return skipLines(bytes, marks[mark]!, line % linesPerMark);
}

/** Returns the position that is `lines` lines after `start`, or the length of `bytes` if there are fewer lines. */
function skipLines(bytes: Uint8Array, start: number, lines: number): number {
  let at = start;
  for (let n = 0; n < lines; n++) {
    const end = bytes.indexOf(newline, at);
    if (end < 0) return bytes.length;
    at = end + 1;
  }
  return at;
}

function fitLines(bytes: Uint8Array, start: number, lines: number, left: number): { lines: number; end: number } {
  let at = start;
  for (let n = 0; n < lines; n++) {
    const end = bytes.indexOf(newline, at);
    if (end < 0 || end + 1 - start > left) return { lines: n, end: at };
    at = end + 1;
  }
  return { lines, end: at };
}

/** Returns the number of lines in a block of NDJSON, or undefined if the last line has no line end. */
export function countLines(bytes: Uint8Array): number | undefined {
  if (bytes.length > 0 && bytes[bytes.length - 1] !== newline) return undefined;
  let lines = 0;
  for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, at + 1)) lines++;
  return lines;
}

export interface OutputQuery {
  readonly after?: { readonly from: number; readonly seq: number } | undefined;
  readonly contiguousFrom?: number | undefined;
  readonly skipFailed: boolean;
}

export type StoredOutputRow = OutputRow & { readonly failed: boolean; readonly commit?: number };

/**
 * Selects the output rows of the next page. `rows` contains the rows after the previous page, in order. `all` is true if the output has no
 * further rows. A page can exceed its maximum size only if it has a single row.
 * The result has these fields. `more`: whether another page is available. `gap`: whether the page ends before a missing item. `scanned`:
 * the last row that was checked. If `all` is false, the caller continues to read after `scanned`.
 */
export function takeOutputPage<R extends StoredOutputRow>(
  rows: readonly R[],
  ask: OutputQuery,
  all: boolean,
  pageBytes: number,
): { rows: R[]; more: boolean; gap: boolean; scanned: R | undefined } {
  const chosen: R[] = [];
  let expected = ask.contiguousFrom;
  let last = ask.after?.from;
  let bytes = 0;
  let scanned: R | undefined;
  for (const row of rows) {
    if (expected !== undefined && row.from > expected && row.from !== last)
      return { rows: chosen, more: false, gap: true, scanned };
    if (!(ask.skipFailed && row.failed)) {
      if (chosen.length > 0 && bytes + row.bytes > pageBytes) return { rows: chosen, more: true, gap: false, scanned };
      chosen.push(row);
      bytes += row.bytes;
    }
    last = row.from;
    if (expected !== undefined) expected = Math.max(expected, row.to);
    scanned = row;
  }
  return { rows: chosen, more: !all, gap: false, scanned };
}
