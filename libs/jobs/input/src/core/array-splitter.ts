const toCharCode = (char: string): number => char.charCodeAt(0);
const [quote, backslash, comma, newline, open, close] = ['"', '\\', ',', '\n', '[', ']'].map(toCharCode);

/** Returns a table in which the bytes of `chars` have the value 1. It is several times faster than a `Set`. */
const toTable = (chars: string): Uint8Array =>
  Uint8Array.from({ length: 256 }, (_, byte) => Number(chars.includes(String.fromCharCode(byte))));
const openers = toTable('[{');
const closers = toTable(']}');
const spaces = toTable(' \t\r\n');
const structure = toTable('"[]{},:');

/**
 * Writes each element of a JSON array as a line. Only the current chunk is in memory, so the array can have any size. The elements are not
 * validated. White space outside of strings is removed, and all other bytes are kept. The bytes are not decoded, because all characters of
 * the JSON syntax are ASCII.
 */
export class ArraySplitter {
  #depth = 0;
  #inString = false;
  #isEscaped = false;
  #isDone = false;
  #elements = 0;
  /** Whether the current element has begun. */
  #hasText = false;
  /** Whether the previous byte belongs to a number, `true`, `false` or `null`. */
  #inScalar = false;
  #isAfterSpace = false;

  /** Returns the lines, or parts of lines, in this chunk. @throws SyntaxError if the input is not one array. */
  push(chunk: Uint8Array): Uint8Array {
    const out = new Uint8Array(chunk.length);
    let length = 0;
    for (const byte of chunk) {
      const kept = this.#inString ? this.#takeText(byte) : this.#take(byte);
      if (kept !== undefined) out[length++] = kept;
    }
    return out.subarray(0, length);
  }

  /** @throws SyntaxError if the array is incomplete. */
  end(): void {
    if (!this.#isDone) throw new SyntaxError('the JSON array is incomplete');
  }

  #takeText(byte: number): number {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (byte === backslash) this.#isEscaped = true;
    else if (byte === quote) this.#inString = false;
    return byte;
  }

  #take(byte: number): number | undefined {
    if (spaces[byte] === 1) {
      this.#isAfterSpace = true;
      return;
    }
    const isScalar = structure[byte] === 0;
    // Without this check, the numbers in `[1 2]` would become one number, because the space is removed.
    if (isScalar && this.#inScalar && this.#isAfterSpace)
      throw new SyntaxError(`element ${this.#elements + 1} of the JSON array is not valid`);
    this.#inScalar = isScalar;
    this.#isAfterSpace = false;
    if (this.#isDone || (this.#depth === 0 && byte !== open))
      throw new SyntaxError(this.#isDone ? 'there is text after the JSON array' : 'the text is not a JSON array');
    if (byte === quote) this.#inString = true;
    if (openers[byte] === 1 && ++this.#depth === 1) return undefined;
    if (byte === comma && this.#depth === 1) return this.#endElement();
    if (closers[byte] === 1 && --this.#depth === 0) return this.#endArray(byte);
    this.#hasText = true;
    return byte;
  }

  #endElement(): number | undefined {
    this.#elements += 1;
    if (!this.#hasText) throw new SyntaxError(`element ${this.#elements} of the JSON array is missing`);
    this.#hasText = false;
    return newline;
  }

  #endArray(byte: number): number | undefined {
    if (byte !== close) throw new SyntaxError('the JSON array ends with another bracket');
    this.#isDone = true;
    return this.#elements === 0 && !this.#hasText ? undefined : this.#endElement();
  }
}
