import { lzw } from './codes.js';

const slots = 1 << 14;
const empty = -1;
/**
 * The code table of {@link encodeLzw}. All calls share it, and each call resets it. Allocating 96 KiB for each small packet would be too
 * slow.
 */
const keys = new Int32Array(slots);
const values = new Int16Array(slots);

/**
 * Compresses bytes with Lempel–Ziv–Welch: least significant bit first, 8-bit literals and code widths from 9 to 12 bits. As in GIF, the
 * code width increases one code later than in TIFF. The output is identical to the output of HashiCorp memberlist.
 */
export function encodeLzw(input: Uint8Array): Uint8Array {
  const encoder = new Encoder(input.length);
  encoder.emit(lzw.clear);
  let prefix = input[0];
  for (let at = 1; at < input.length && prefix !== undefined; at++) {
    const byte = input[at] ?? 0;
    const known = find((prefix << 8) | byte);
    if (known >= 0) {
      prefix = known;
      continue;
    }
    encoder.emit(prefix);
    if (encoder.grow()) put((prefix << 8) | byte, encoder.last);
    prefix = byte;
  }
  if (prefix !== undefined) {
    encoder.emit(prefix);
    encoder.grow();
  }
  encoder.emit(lzw.end);
  return encoder.finish();
}

function find(key: number): number {
  let slot = hash(key);
  while (keys[slot] !== empty) {
    if (keys[slot] === key) return values[slot] ?? empty;
    slot = (slot + 1) & (slots - 1);
  }
  return empty;
}

function put(key: number, code: number): void {
  let slot = hash(key);
  while (keys[slot] !== empty) slot = (slot + 1) & (slots - 1);
  keys[slot] = key;
  values[slot] = code;
}

function hash(key: number): number {
  return ((key >>> 12) ^ key) & (slots - 1);
}

/** Writes codes as a sequence of bits. The width of a code depends on the number of codes so far, so the decoder can compute it too. */
class Encoder {
  #bytes: Uint8Array;
  #length = 0;
  #bits = 0;
  #bitCount = 0;
  #width: number = lzw.firstWidth;
  /** The code that was added to the table last. */
  last: number = lzw.end;

  constructor(inputLength: number) {
    // The worst input needs 12 bits per byte and an occasional clear code.
    this.#bytes = new Uint8Array(Math.ceil(inputLength * 1.6) + 16);
    keys.fill(empty);
  }

  emit(code: number): void {
    this.#bits |= code << this.#bitCount;
    this.#bitCount += this.#width;
    while (this.#bitCount >= 8) {
      this.#bytes[this.#length++] = this.#bits;
      this.#bits >>>= 8;
      this.#bitCount -= 8;
    }
  }

  /**
   * Reserves the next code of the table for a new string. If the table is full, clears it and returns false. The caller must then not add
   * the string.
   */
  grow(): boolean {
    this.last++;
    if (this.last === 1 << this.#width) this.#width++;
    if (this.last < lzw.codesMax) return true;
    this.emit(lzw.clear);
    this.#width = lzw.firstWidth;
    this.last = lzw.end;
    keys.fill(empty);
    return false;
  }

  finish(): Uint8Array {
    if (this.#bitCount > 0) this.#bytes[this.#length++] = this.#bits;
    return this.#bytes.slice(0, this.#length);
  }
}
