/* Cuts a stream into the blocks of `--pipe`. The places are those of GNU parallel, so that `wc -l` prints the same numbers. */
import { encodeExactly } from '@das/bundles';
import type { ItemOptions } from '@das/gnu-options';
import { UsageError } from '../parse.js';

const blockBytesDefault = 2 ** 20;
/** A block is in memory as a whole. GNU parallel has the same limit. */
const blockBytesMax = 2 ** 31 - 1;
const newline = Buffer.from('\n');

/** The bytes of a stream that were read, but are in no block yet. */
class Unread {
  bytes: Buffer = Buffer.alloc(0);
  hasEnded = false;
  readonly #reader: AsyncIterator<Uint8Array>;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#reader = source[Symbol.asyncIterator]();
  }

  /** Reads until there are `size` bytes, or the stream ends. Returns whether there are that many. @throws UsageError. */
  async fill(size: number): Promise<boolean> {
    const chunks: Uint8Array[] = [this.bytes];
    for (let { length } = this.bytes; length < size && !this.hasEnded;) {
      const next = await this.#reader.next();
      this.hasEnded = next.done === true;
      if (next.done !== true) length += chunks[chunks.push(next.value) - 1]?.length ?? 0;
      if (length > blockBytesMax) throw new UsageError('a block is larger than 2 GiB', { field: '--block' });
    }
    if (chunks.length > 1) this.bytes = Buffer.concat(chunks);
    return this.bytes.length >= size;
  }

  /** Returns the position of the next `text` at or after `from`, or undefined if the stream has none. */
  async find(text: Buffer, from: number): Promise<number | undefined> {
    for (await this.fill(from + text.length); ; await this.fill(2 * this.bytes.length + 1)) {
      const at = from + text.length > this.bytes.length ? -1 : this.bytes.indexOf(text, from);
      if (at >= 0 || this.hasEnded) return at < 0 ? undefined : at;
    }
  }

  /** Without a size, takes all bytes. */
  take(size = this.bytes.length): Buffer {
    const taken = this.bytes.subarray(0, size);
    this.bytes = this.bytes.subarray(size);
    return taken;
  }

  async takeLines(count: number): Promise<Buffer> {
    let end = 0;
    for (let line = 0; line < count; line += 1) end = ((await this.find(newline, end)) ?? this.bytes.length - 1) + 1;
    return this.take(end);
  }

  async close(): Promise<void> {
    await this.#reader.return?.();
  }
}

/** A block can end between the end of a record and the start of the next one. */
interface Border {
  readonly start: Buffer;
  readonly end: Buffer;
  readonly both: Buffer;
}

function toBorder({ recordStart, recordEnd = recordStart === undefined ? '\n' : '' }: ItemOptions): Border {
  const start = encodeExactly(recordStart ?? '');
  const end = encodeExactly(recordEnd);
  return { start, end, both: Buffer.concat([end, start]) };
}

/** Yields the blocks of a stream, each with the lines of the header. None is empty. @throws UsageError; any error of the stream. */
export async function* cutBlocks(
  source: AsyncIterable<Uint8Array>,
  options: ItemOptions,
): AsyncGenerator<Buffer, void> {
  const { groupSize, lineCount, blockBytes = blockBytesDefault } = options;
  const unread = new Unread(source);
  const border = toBorder(options);
  try {
    await unread.takeLines(Number(options.skipsFirstLine ?? false));
    const header = await unread.takeLines(options.headerLines ?? 0);
    const blocks = groupSize
      ? cutByCount(unread, border, groupSize * (lineCount ?? 1))
      : options.isPipePart === true
        ? cutAfterSize(unread, border, blockBytes)
        : cutBeforeSize(unread, border, blockBytes, lineCount);
    for await (const block of blocks) {
      const changed = changeBlock(block, border, options);
      if (changed !== undefined) yield header.length === 0 ? changed : Buffer.concat([header, changed]);
    }
  } finally {
    await unread.close();
  }
}

async function* cutByCount(unread: Unread, { end, both }: Border, count: number): AsyncGenerator<Buffer, void> {
  while (await unread.fill(1)) {
    let at: number | undefined = 0;
    for (let record = 0; record < count && at !== undefined; record += 1) at = await unread.find(both, at + 1);
    yield unread.take(at === undefined ? undefined : at + end.length);
  }
}

async function* cutAfterSize(unread: Unread, { end, both }: Border, size: number): AsyncGenerator<Buffer, void> {
  while (await unread.fill(1)) {
    const at = await unread.find(both, size);
    yield unread.take(at === undefined ? undefined : at + end.length);
  }
}

/** The size grows whenever a record does not fit. With `lineCount`, a record is that many lines. */
async function* cutBeforeSize(
  unread: Unread,
  { end, both }: Border,
  firstSize: number,
  lineCount: number | undefined,
): AsyncGenerator<Buffer, void> {
  let size = firstSize;
  let seen = 0;
  let isFull = true;
  while (isFull) {
    seen += size - (seen % size);
    isFull = await unread.fill(seen);
    const window = unread.bytes.subarray(0, seen);
    const at = isFull ? window.lastIndexOf(both) : -1;
    const length = lineCount === undefined ? (at < 0 ? 0 : at + end.length) : measureLines(window, lineCount);
    if (length === 0) size = Math.ceil(size * 1.3 + 1);
    seen -= length;
    yield unread.take(length);
  }
  yield unread.take();
}

/** Returns the size of the most lines whose number is a multiple of `count`. */
function measureLines(bytes: Buffer, count: number): number {
  let size = 0;
  let line = 0;
  for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, at + 1)) {
    line += 1;
    if (line % count === 0) size = at + 1;
  }
  return size;
}

/** Applies `-r` and `--remove-rec-sep`. Returns undefined if the block has no record. */
function changeBlock(block: Buffer, border: Border, options: ItemOptions): Buffer | undefined {
  if (block.length === 0) return undefined;
  if ((options.skipsBlankLines ?? options.removesSeparators) === undefined) return block;
  const [start = '', end = ''] = [border.start, border.end].map((bytes) => bytes.toString('latin1'));
  let text = block.toString('latin1');
  if (options.skipsBlankLines === true) text = text.replaceAll(/(?<![^\n])[ \t\v\f\r]*\n/g, '');
  if (text === '') return undefined;
  if (options.removesSeparators === true) {
    text = text.replaceAll(end + start, '');
    text = text.slice(text.startsWith(start) ? start.length : 0, text.length - (text.endsWith(end) ? end.length : 0));
  }
  return Buffer.from(text, 'latin1');
}
