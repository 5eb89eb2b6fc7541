import { type EntryData, type ParseEvent, Parser } from 'tar';
import { blockBytes, readTarNames, roundToBlocks } from './tar-names.js';

/** Maximum size of all headers of one entry (bytes). They stay in memory until the entry begins. */
const headBytesMax = 4 * 1024 * 1024;
/** The first bytes of gzip and zstd, in hexadecimal. */
const compressedStart = /^(1f8b|28b52ffd)/;

const createError = (code: string, message: string): Error => Object.assign(new Error(message), { code });

/**
 * Reads a tar archive that is not compressed. It is used instead of `entries` of `tar`, which decompresses by itself, hides entries of unknown
 * types and the data after the end, and loses names that are not UTF-8. An error about the archive has a code that begins with `TAR_`.
 */
export class TarReader {
  /** The error that has stopped the reader. */
  failure: unknown;
  readonly #parser: Parser;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #receivedBytes = 0;
  #hasEnded = false;
  /** Position of the first header of the next entry. */
  #headAt = 0;
  /** The received bytes from that position on. */
  #kept: Uint8Array[] = [];

  /** `metaBytesMax` limits each PAX header and each long name. Its default is 1 MiB. */
  constructor(archive: AsyncIterable<Uint8Array>, metaBytesMax = 1024 * 1024) {
    this.#parser = new Parser({ strict: true, maxMetaEntrySize: metaBytesMax });
    this.#chunks = archive[Symbol.asyncIterator]();
  }

  /** Yields all entries. An entry of an unknown type has `ignore` set, and its content cannot be read. */
  async *readEntries(): AsyncGenerator<EntryData, void> {
    for (let event = await this.#next(); event.type !== 'end'; event = await this.#next()) {
      if (event.type !== 'entry') continue;
      const { entry } = event;
      const head = this.#takeUntil(this.#parser.offset + roundToBlocks(entry.size));
      yield `${entry.path}${entry.linkpath}`.includes('\uFFFD') ? Object.assign(entry, readTarNames(head)) : entry;
    }
  }

  /** Yields the content of the current entry. */
  async *readContent(): AsyncGenerator<Uint8Array, void> {
    for (let event = await this.#next(); event.type === 'body'; event = await this.#next()) yield event.data;
  }

  /** Yields the bytes after the block of zeros at which the entries have ended. Yields nothing if the archive has no such block. */
  async *readRest(): AsyncGenerator<Uint8Array, void> {
    const endAt = this.#parser.offset;
    const last = this.#takeUntil(endAt).subarray(-blockBytes);
    if (last.length < blockBytes || last.some((byte) => byte !== 0)) return;
    yield* this.#kept;
    yield* { [Symbol.asyncIterator]: () => this.#chunks };
  }

  /** Closes the source. Does not wait, because a read from a stalled upload can be pending. */
  close(): void {
    this.#chunks.return?.().catch(() => undefined);
  }

  async #next(): Promise<ParseEvent> {
    try {
      for (;;) {
        const event = this.#parser.next();
        if (event !== undefined) return event;
        await this.#receive();
      }
    } catch (error) {
      this.failure = this.#explain(error);
      throw this.failure;
    }
  }

  #explain(error: unknown): unknown {
    if (this.#headAt === 0 && compressedStart.test(Buffer.concat(this.#kept, 4).toString('hex')))
      return createError('TAR_COMPRESSED', 'it has compressed data in place of its first header');
    return this.#hasEnded ? createError('TAR_INCOMPLETE', 'it is incomplete') : error;
  }

  async #receive(): Promise<void> {
    if (this.#receivedBytes - this.#headAt > headBytesMax)
      throw createError('TAR_LONG_HEAD', `the headers of an entry have more than ${headBytesMax} bytes`);
    const next = await this.#chunks.next();
    this.#hasEnded = next.done === true;
    if (next.done === true) return this.#parser.end();
    const skipped = Math.max(0, this.#headAt - this.#receivedBytes);
    if (skipped < next.value.length) this.#kept.push(next.value.subarray(skipped));
    this.#receivedBytes += next.value.length;
    this.#parser.push(next.value);
  }

  /** Returns the kept bytes before a position, and keeps only the later ones. */
  #takeUntil(position: number): Buffer {
    // One chunk can contain many entries, so it is not copied.
    const [only] = this.#kept;
    const kept =
      only && this.#kept.length === 1
        ? Buffer.from(only.buffer, only.byteOffset, only.length)
        : Buffer.concat(this.#kept);
    const bytes = position - this.#headAt;
    this.#kept = bytes < kept.length ? [kept.subarray(bytes)] : [];
    this.#headAt = position;
    return kept.subarray(0, bytes);
  }
}
