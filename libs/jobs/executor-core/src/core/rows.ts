import { type OutputKind, type OutputRow, limits } from '@das/contracts';

/** A row of a job's stored output, with its bytes in chunks. */
export interface FilledRow {
  readonly row: OutputRow;
  readonly chunks: readonly Uint8Array[];
}

/** Maximum size of a row, unless a single result is larger (bytes). Several rows fit into one message to the store. */
export const rowBytes = 512 * 1024;

/**
 * Mean size of the rows of a shuffle (bytes). The store limits the number of rows per part. If a job has many buckets, small rows would
 * reach this limit with little output.
 */
const shuffleRowBytes = 64 * 1024;
/** Maximum size of the [key, value] pairs that are collected before they become rows of a shuffle (bytes). */
const shuffleBytesMax = 8 * 1024 * 1024;

/** Converts the output of a worker to rows. `take` returns the complete rows. `finish` also returns the last, incomplete row. */
export abstract class Rows {
  protected readonly ready: FilledRow[] = [];

  take(): FilledRow[] {
    return this.ready.splice(0);
  }

  finish(): FilledRow[] {
    this.cut();
    return this.take();
  }

  /** Completes the row that is being filled. */
  protected abstract cut(): void;
}

type Items = Pick<OutputRow, 'from' | 'to'>;

/** Collects rows for ranges of items. No range includes a failed item. */
abstract class ItemRows extends Rows {
  #from: number;
  #to: number;

  constructor(from: number) {
    super();
    this.#from = this.#to = from;
  }

  /** Skips the next items, because they have failed or have rows already. No further row includes them. */
  skip(items = 1): void {
    this.cut();
    this.#from = this.#to = this.#to + items;
  }

  protected grow(items: number): void {
    this.#to += items;
  }

  protected override cut(): void {
    this.ready.push(...this.drain({ from: this.#from, to: this.#to }));
    this.#from = this.#to;
  }

  /** Returns the rows for the given range of items, and removes their bytes from this object. */
  protected abstract drain(items: Items): FilledRow[];
}

/**
 * The rows of `map`. A row contains the results of one or more items. A result that is larger than a page (`limits.pageBytesMax`) is
 * divided into several rows, numbered by `seq`.
 */
export class MapRows extends ItemRows {
  readonly #open = new OpenRow();

  /** Adds the results of the next items, each in a row of its own. So each item can still fail later. */
  addSeparately(lines: Uint8Array): void {
    for (let from = 0, to; from < lines.length; from = to) {
      to = lines.indexOf(0x0a, from) + 1 || lines.length;
      this.add(1, lines.subarray(from, to));
      this.cut();
    }
  }

  /** Adds the results of the next `items` items. */
  add(items: number, lines: Uint8Array): void {
    if (!this.#open.canAdd(lines)) this.cut();
    this.#open.add(lines);
    this.grow(items);
  }

  protected override drain(items: Items): FilledRow[] {
    return splitPages({ kind: 'map', bucket: 0, ...items }, this.#open.drain(), 0);
  }
}

/**
 * The rows of `map` for a script with `reduce`. Each row contains the pairs of one bucket, which is a group of keys that are reduced
 * together.
 */
export class PairRows extends ItemRows {
  #buckets = new Map<number, Uint8Array[]>();
  #bytes = 0;

  /** Adds the [key, value] pairs of the next `items` items. */
  add(items: number, buckets: ReadonlyArray<{ readonly bucket: number; readonly lines: Uint8Array }>): void {
    this.grow(items);
    for (const { bucket, lines } of buckets) {
      const chunks = this.#buckets.get(bucket);
      if (chunks === undefined) this.#buckets.set(bucket, [lines]);
      else chunks.push(lines);
      this.#bytes += lines.length;
    }
    const wanted = Math.min(this.#buckets.size * shuffleRowBytes, shuffleBytesMax);
    if (this.#bytes >= Math.max(rowBytes, wanted)) this.cut();
  }

  protected override drain(items: Items): FilledRow[] {
    const buckets = [...this.#buckets].sort(([a], [b]) => a - b);
    this.#buckets = new Map();
    this.#bytes = 0;
    return buckets.flatMap(([bucket, chunks]) => splitPages({ kind: 'shuffle', bucket, ...items }, chunks, 0));
  }
}

/** The rows of a step such as `reduce` or `main`, numbered by `seq` from 0. */
export class StepRows extends Rows {
  readonly #open = new OpenRow();
  #seq = 0;

  constructor(
    private readonly kind: OutputKind,
    private readonly from: number,
    private readonly bucket = 0,
    private readonly to = from + 1,
  ) {
    super();
  }

  add(lines: Uint8Array): void {
    if (!this.#open.canAdd(lines)) this.cut();
    this.#open.add(lines);
  }

  protected override cut(): void {
    const position = { kind: this.kind, bucket: this.bucket, from: this.from, to: this.to };
    const rows = splitPages(position, this.#open.drain(), this.#seq);
    this.#seq += rows.length;
    this.ready.push(...rows);
  }
}

/** The chunks of an incomplete row. */
class OpenRow {
  readonly #chunks: Uint8Array[] = [];
  #bytes = 0;

  canAdd(lines: Uint8Array): boolean {
    return this.#bytes + lines.length <= rowBytes;
  }

  add(lines: Uint8Array): void {
    this.#chunks.push(lines);
    this.#bytes += lines.length;
  }

  drain(): Uint8Array[] {
    this.#bytes = 0;
    return this.#chunks.splice(0);
  }
}

/** Creates one row, or several rows if the bytes exceed a page. If there are no bytes, creates no row. */
function splitPages(
  position: Omit<OutputRow, 'seq' | 'bytes'>,
  chunks: readonly Uint8Array[],
  firstSeq: number,
): FilledRow[] {
  const rows: FilledRow[] = [];
  let open: Uint8Array[] = [];
  let bytes = 0;
  const close = (): void => {
    if (bytes > 0) rows.push({ row: { ...position, seq: firstSeq + rows.length, bytes }, chunks: open });
    open = [];
    bytes = 0;
  };
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + limits.pageBytesMax - bytes);
      open.push(piece);
      bytes += piece.length;
      at += piece.length;
      if (bytes === limits.pageBytesMax) close();
    }
  }
  close();
  return rows;
}

export const rowsPerMessageMax = 1_024;

/**
 * Returns how many rows fit into one message to the store, counted from the first row. Returns at least 1, even if the first row is too
 * large.
 */
export function countFittingRows(rows: Iterable<{ readonly bytes: number }>): number {
  let bytes = 0;
  let count = 0;
  for (const row of rows) {
    bytes += row.bytes;
    if (count > 0 && (bytes > limits.pageBytesMax || count === rowsPerMessageMax)) break;
    count += 1;
  }
  return count;
}
