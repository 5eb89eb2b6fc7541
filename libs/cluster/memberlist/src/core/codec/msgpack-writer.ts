import { noBytes } from './bytes.js';
import { encodeText } from './utf8.js';

const firstBytes = 1024;
/** Maximum size of a buffer that is kept for reuse. A long message needs a larger buffer, which is released afterwards. */
const spareBytesMax = 64 << 10;
/**
 * The buffer of the previous writer. Nearly every message fits into it, and allocating a new buffer would take longer than writing the
 * message.
 */
let spare: Uint8Array | undefined;

/**
 * Writes the old msgpack format, which does not have the types str8 and bin. Every version of memberlist can read this format. Text and
 * bytes have the same encoding (raw). Numbers are unsigned and as short as possible.
 */
export class MsgpackWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor() {
    this.#bytes = spare ?? new Uint8Array(firstBytes);
    spare = undefined;
  }

  /** Writes the header of a map with at most 15 entries. The keys and values follow. */
  map(entries: number): void {
    this.#put(0x80 | entries);
  }

  /** Writes a text as raw bytes. */
  writeText(text: string): void {
    this.writeBytes(encodeText(text));
  }

  /** Writes raw bytes. `undefined` becomes nil, because HashiCorp memberlist distinguishes nil from empty. */
  writeBytes(bytes: Uint8Array | undefined): void {
    if (bytes === undefined) return this.#put(0xc0);
    if (bytes.length < 32) this.#put(0xa0 | bytes.length);
    else if (bytes.length < 0x1_0000) this.#number(0xda, bytes.length, 2);
    else this.#number(0xdb, bytes.length, 4);
    this.writeRaw(bytes);
  }

  /** Writes an integer from 0 to 2^53 − 1. */
  writeUint(value: number): void {
    if (value < 0x80) this.#put(value);
    else if (value < 0x100) this.#number(0xcc, value, 1);
    else if (value < 0x1_0000) this.#number(0xcd, value, 2);
    else if (value < 0x1_0000_0000) this.#number(0xce, value, 4);
    else this.#number(0xcf, value, 8);
  }

  writeBool(value: boolean): void {
    this.#put(value ? 0xc3 : 0xc2);
  }

  /** Writes bytes without a header. */
  writeRaw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Writes one byte without a header. */
  writeByte(value: number): void {
    this.#put(value);
  }

  /** Returns the written bytes and resets the writer. */
  finish(): Uint8Array {
    const written = this.#bytes.slice(0, this.#length);
    if (this.#bytes.length <= spareBytesMax) spare = this.#bytes;
    this.#bytes = noBytes;
    this.#length = 0;
    return written;
  }

  #number(header: number, value: number, size: number): void {
    this.#put(header);
    for (let i = size - 1; i >= 0; i--) this.#put(Math.floor(value / 256 ** i) & 0xff);
  }

  #put(byte: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = byte;
  }

  #reserve(more: number): void {
    if (this.#length + more <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(this.#bytes.length * 2, this.#length + more));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
  }
}
