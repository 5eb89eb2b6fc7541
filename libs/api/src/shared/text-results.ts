const newline = 0x0a;
const quote = 0x22;
const nullLine = Buffer.from('null\n');

/** Converts pages of results with {@link TextResults}. */
export async function* toTextPages(
  pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  const text = new TextResults();
  for await (const page of pages) yield text.push(page);
  yield text.end();
}

/**
 * Converts results from JSON to plain text. Strings lose their quotes and escapes, and `null` has no line.
 * Other values, such as errors, stay JSON.
 */
export class TextResults {
  #rest: Buffer = Buffer.alloc(0);

  /** Adds bytes of the result. Returns the text of the lines that are now complete. */
  push(bytes: Uint8Array): Uint8Array {
    const all = Buffer.concat([this.#rest, bytes]);
    const end = all.lastIndexOf(newline) + 1;
    this.#rest = all.subarray(end);
    return toText(all.subarray(0, end));
  }

  /** Returns the last line if it has no line end. */
  end(): Uint8Array {
    return toText(this.#rest);
  }
}

function toText(lines: Buffer): Buffer {
  const out: Buffer[] = [];
  for (let from = 0; from < lines.length;) {
    const end = lines.indexOf(newline, from) + 1 || lines.length;
    const line = lines.subarray(from, end);
    if (line[0] === quote) out.push(Buffer.from(`${JSON.parse(line.toString()) as string}\n`));
    else if (!line.equals(nullLine)) out.push(line);
    from = end;
  }
  return Buffer.concat(out);
}
