import { lzw } from './codes.js';
import { type Decoded, toDecoded, decodeError } from '../struct.js';
import { Work } from '../work.js';

/**
 * The code table of {@link decodeLzw}. A code stands for the bytes of another code (its prefix) and one more byte (its suffix). All calls
 * can share the table, because each call writes an entry before it reads that entry.
 */
const prefixes = new Uint16Array(lzw.codesMax + 1);
const suffixes = new Uint8Array(lzw.codesMax + 1);
const lengths = new Uint16Array(lzw.codesMax + 1);
for (let code = 0; code < lzw.clear; code++) {
  suffixes[code] = code;
  lengths[code] = 1;
}
const none = -1;

/**
 * Decompresses the output of `encodeLzw`. Rejects input that would decompress to more than `bytesMax` bytes, and input without the end
 * code.
 */
export function decodeLzw(input: Uint8Array, bytesMax: number, work = new Work()): Decoded<Uint8Array> {
  const decoder = new Decoder(input, bytesMax);
  for (;;) {
    const problem = decoder.step();
    if (problem === undefined) continue;
    work.inflatedBytes += decoder.length;
    return problem === 'end' ? toDecoded(decoder.getOutput()) : decodeError(problem);
  }
}

class Decoder {
  #out: Uint8Array;
  #length = 0;
  #at = 0;
  #bits = 0;
  #bitCount = 0;
  #width: number = lzw.firstWidth;
  #last: number = lzw.end;
  #previous = none;

  constructor(
    private readonly input: Uint8Array,
    private readonly bytesMax: number,
  ) {
    this.#out = new Uint8Array(Math.min(bytesMax, input.length * 4 + 64));
  }

  /**
   * Processes one code. Returns undefined if more codes follow, and `end` after the last one. If the data is invalid, returns the reason.
   */
  step(): string | undefined {
    const code = this.#readCode();
    if (code === none) return 'compressed data is truncated';
    if (code === lzw.end) return 'end';
    if (code === lzw.clear) {
      this.#width = lzw.firstWidth;
      this.#last = lzw.end;
      this.#previous = none;
      return undefined;
    }
    return this.#decodeString(code);
  }

  /** Number of bytes written so far. */
  get length(): number {
    return this.#length;
  }

  getOutput(): Uint8Array {
    return this.#out.slice(0, this.#length);
  }

  #readCode(): number {
    while (this.#bitCount < this.#width) {
      const byte = this.input[this.#at++];
      if (byte === undefined) return none;
      this.#bits |= byte << this.#bitCount;
      this.#bitCount += 8;
    }
    const code = this.#bits & ((1 << this.#width) - 1);
    this.#bits >>>= this.#width;
    this.#bitCount -= this.#width;
    return code;
  }

  #decodeString(code: number): string | undefined {
    // The input may use the newest code (`#last`) before its entry is in the table. This code then stands for the previous string, followed
    // by the first byte of that string. If the table is full, the entry already exists, and `#previous` is `none`.
    const unfinished = code === this.#last && this.#previous !== none;
    if (code > this.#last) return 'compressed data has an unknown code';
    const known = unfinished ? this.#previous : code;
    const length = (lengths[known] ?? 0) + (unfinished ? 1 : 0);
    if (!this.#reserve(length)) return `decompresses to more than ${this.bytesMax} bytes`;
    const first = this.#write(known);
    if (unfinished) this.#out[this.#length++] = first;
    if (this.#previous !== none) this.#add(this.#previous, first);
    this.#count(code);
    return undefined;
  }

  #add(prefix: number, suffix: number): void {
    prefixes[this.#last] = prefix;
    suffixes[this.#last] = suffix;
    lengths[this.#last] = (lengths[prefix] ?? 0) + 1;
  }

  /**
   * Prepares the next entry of the table, and increases the code width if necessary. A full table stays unchanged until the next clear
   * code.
   */
  #count(code: number): void {
    this.#previous = code;
    this.#last++;
    if (this.#last < 1 << this.#width) return;
    if (this.#width < lzw.lastWidth) {
      this.#width++;
    } else {
      this.#last--;
      this.#previous = none;
    }
  }

  /** Writes the bytes that a code stands for, starting with the last byte. Returns the first byte. */
  #write(code: number): number {
    const length = lengths[code] ?? 0;
    let at = this.#length + length;
    let rest = code;
    while (rest > lzw.end) {
      this.#out[--at] = suffixes[rest] ?? 0;
      rest = prefixes[rest] ?? 0;
    }
    this.#out[--at] = rest;
    this.#length += length;
    return rest;
  }

  #reserve(more: number): boolean {
    const needed = this.#length + more;
    if (needed > this.bytesMax) return false;
    if (needed > this.#out.length) {
      const larger = new Uint8Array(Math.min(this.bytesMax, Math.max(needed, this.#out.length * 2)));
      larger.set(this.#out.subarray(0, this.#length));
      this.#out = larger;
    }
    return true;
  }
}
