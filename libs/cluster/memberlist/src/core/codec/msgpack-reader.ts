import { limits } from '../limits.js';
import { noBytes, readU16, readU32 } from './bytes.js';
import { decodeText } from './utf8.js';
import { Work } from './work.js';

/** The reason why the reader stopped. `short`: the input is incomplete. Otherwise, the input is invalid. */
export type ReadFault = 'short' | { readonly problem: string };

type Tag = 'nil' | 'bool' | 'uint' | 'negative' | 'float' | 'raw' | 'array' | 'map' | 'ext' | 'unused';

/**
 * The decoded start of a msgpack object. If the object is a number or a boolean, `value` contains it. Otherwise, `value` is the number of
 * bytes or entries that follow.
 */
interface Head {
  readonly tag: Tag;
  readonly value: number;
}

const nil: Head = { tag: 'nil', value: 0 };
const maxU32 = 0xffff_ffff;

/**
 * Reads msgpack. Accepts the same variants as the latest HashiCorp memberlist: numbers can have any width, the types raw, str and bin are
 * equivalent, and unknown values are skipped.
 * Never throws. {@link fault} contains the first problem. After a problem, every read returns the zero value and does not advance.
 */
export class MsgpackReader {
  #fault: ReadFault | undefined;

  /** `at`: index of the first byte to read. */
  constructor(
    private readonly bytes: Uint8Array,
    private at = 0,
    private readonly work = new Work(),
  ) {}

  /** The first problem, or undefined. */
  get fault(): ReadFault | undefined {
    return this.#fault;
  }

  /** Index of the next byte to read. */
  get position(): number {
    return this.at;
  }

  /** Reads the header of a struct. The struct can be a map or an array, as in HashiCorp memberlist. nil counts as an empty map. */
  readStructHeader(): { readonly form: 'map' | 'array'; readonly size: number } {
    const head = this.#head();
    if (head.tag === 'map' || head.tag === 'array') return { form: head.tag, size: head.value };
    if (head.tag !== 'nil') this.#fail('expected a map or an array');
    return { form: 'map', size: 0 };
  }

  /** Reads a text of type raw, str or bin. nil counts as an empty text. */
  readText(): string {
    return decodeText(this.readBytes() ?? noBytes);
  }

  /**
   * Reads bytes of type raw, str or bin, or an array of small numbers. Returns undefined for nil. Except for an array, the result shares
   * its memory with the input.
   */
  readBytes(): Uint8Array | undefined {
    const head = this.#head();
    if (head.tag === 'raw') return this.#countSteps(this.#take(head.value));
    if (head.tag === 'array') return this.#readByteArray(head.value);
    if (head.tag !== 'nil') this.#fail('expected bytes');
    return undefined;
  }

  /** Reads an integer from 0 to `max`, in an encoding of any width. nil counts as 0. */
  readUint(max: number): number {
    const { tag, value } = this.#head();
    if (tag === 'nil') return 0;
    if (tag !== 'uint') return this.#fail(`expected an unsigned number, not ${tag}`);
    return value <= max ? value : this.#fail('number too large');
  }

  /** Reads a boolean. 0 and 1 are accepted too, as in HashiCorp memberlist. nil counts as false. */
  readBool(): boolean {
    const { tag, value } = this.#head();
    if (tag === 'bool' || (tag === 'uint' && value <= 1)) return value === 1;
    if (tag !== 'nil') this.#fail('expected a boolean');
    return false;
  }

  /** Skips one value of any type, including its content. */
  skip(depth = 0): void {
    const head = this.#head();
    if (head.tag === 'unused') this.#fail('byte 0xc1 is invalid');
    else if (head.tag === 'raw' || head.tag === 'ext') this.#take(head.value);
    else if (head.tag === 'array' || head.tag === 'map') this.#skipEntries(head, depth);
  }

  #skipEntries(head: Head, depth: number): void {
    if (depth >= limits.skippedDepthMax) {
      this.#fail('nested too deep');
      return;
    }
    const values = head.tag === 'map' ? head.value * 2 : head.value;
    // Every value has at least one byte, so the loop stops at the end of the input, even if the header contains a huge count.
    for (let i = 0; i < values && this.#fault === undefined; i++) this.skip(depth + 1);
  }

  #readByteArray(size: number): Uint8Array {
    if (this.at + size > this.bytes.length) return this.#failShort(noBytes);
    const values = new Uint8Array(size);
    for (let i = 0; i < size; i++) values[i] = this.readUint(255);
    return values;
  }

  #countSteps(taken: Uint8Array): Uint8Array {
    this.work.steps += taken.length;
    return taken;
  }

  #take(size: number): Uint8Array {
    if (this.#fault !== undefined) return noBytes;
    if (this.at + size > this.bytes.length) return this.#failShort(noBytes);
    this.at += size;
    return this.bytes.subarray(this.at - size, this.at);
  }

  #head(): Head {
    if (this.#fault !== undefined) return nil;
    const byte = this.bytes[this.at];
    if (byte === undefined) return this.#failShort(nil);
    this.at++;
    this.work.steps++;
    if (byte < 0x80) return { tag: 'uint', value: byte };
    if (byte < 0x90) return { tag: 'map', value: byte & 0x0f };
    if (byte < 0xa0) return { tag: 'array', value: byte & 0x0f };
    if (byte < 0xc0) return { tag: 'raw', value: byte & 0x1f };
    if (byte >= 0xe0) return { tag: 'negative', value: byte - 0x100 };
    return this.#readLongHead(byte);
  }

  #readLongHead(byte: number): Head {
    switch (byte) {
      case 0xc0:
        return nil;
      case 0xc2:
      case 0xc3:
        return { tag: 'bool', value: byte & 1 };
      case 0xca:
        return { tag: 'float', value: this.#number(4) };
      case 0xcb:
        return { tag: 'float', value: this.#number(8) };
      default:
        return this.#readSizedHead(byte);
    }
  }

  #readSizedHead(byte: number): Head {
    if (byte >= 0xc4 && byte <= 0xc6) return { tag: 'raw', value: this.#number(1 << (byte - 0xc4)) };
    // The length of an ext value does not include its type byte, so add one.
    if (byte >= 0xc7 && byte <= 0xc9) return { tag: 'ext', value: this.#number(1 << (byte - 0xc7)) + 1 };
    if (byte >= 0xcc && byte <= 0xcf) return { tag: 'uint', value: this.#number(1 << (byte - 0xcc)) };
    if (byte >= 0xd0 && byte <= 0xd3) return this.#readSigned(1 << (byte - 0xd0));
    if (byte >= 0xd4 && byte <= 0xd8) return { tag: 'ext', value: (1 << (byte - 0xd4)) + 1 };
    if (byte >= 0xd9 && byte <= 0xdb) return { tag: 'raw', value: this.#number(1 << (byte - 0xd9)) };
    if (byte === 0xdc || byte === 0xdd) return { tag: 'array', value: this.#number(byte === 0xdc ? 2 : 4) };
    if (byte === 0xde || byte === 0xdf) return { tag: 'map', value: this.#number(byte === 0xde ? 2 : 4) };
    return { tag: 'unused', value: 0 };
  }

  #readSigned(size: number): Head {
    const negative = ((this.bytes[this.at] ?? 0) & 0x80) !== 0;
    return { tag: negative ? 'negative' : 'uint', value: this.#number(size) };
  }

  /** Reads an unsigned number, big endian. Values above 2^53 are inexact. That does not matter, because all fields reject such values. */
  #number(size: number): number {
    const { at } = this;
    if (this.#take(size).length < size) return 0;
    if (size === 1) return this.bytes[at] ?? 0;
    if (size === 2) return readU16(this.bytes, at);
    if (size === 4) return readU32(this.bytes, at);
    return readU32(this.bytes, at) * (maxU32 + 1) + readU32(this.bytes, at + 4);
  }

  #failShort<T>(value: T): T {
    this.#fault ??= 'short';
    return value;
  }

  #fail(problem: string): number {
    this.#fault ??= { problem };
    return 0;
  }
}
