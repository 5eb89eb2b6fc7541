import { isUtf8 } from 'node:buffer';
import { Fault, limits } from '@das/contracts';
import { changesAsNumber, encodingHint } from '@das/input';
import { getErrorMessage, isNestedDeeper } from '@das/kernel';
import { keepPlain } from '../../shared/exact-items.js';
import type { BlockBuilder, Block } from '../block-builder.js';

/** The content of a line: `json` is a JSON value, and `text` is a string. `guessedJson` is a JSON value that may be meant as text. */
export type LineKind = 'json' | 'guessedJson' | 'text';

/** Maximum number of items of a job. JavaScript and JSON represent numbers of this size exactly. */
export const itemsMax = 1_000_000_000;
/** Number of characters of an invalid line that an error shows. */
const shownChars = 200;
const newline = 0x0a;

/**
 * Adds the lines of a file to blocks. The blocks depend only on the bytes, not on the chunks in which the bytes arrive.
 * `json`: each line must be one JSON value, and blank lines are skipped.
 * `text`: each line is a string, also if it is empty. A line end at the end of the file adds no item.
 * Only one incomplete line and one incomplete block are buffered, so the memory does not depend on the length of the file.
 */
export class BlockCutter {
  /** Number of items of text that are empty, or have only spaces. */
  blankItems = 0;
  readonly #decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  #carry: Uint8Array[] = [];
  #carried = 0;
  #line = 0;

  /** `place` names a line in errors, for example `ids.txt, line 7`. */
  constructor(
    private readonly kind: LineKind,
    private readonly builder: Pick<BlockBuilder, 'items' | 'addAll'>,
    private readonly place: (line: number) => string,
  ) {}

  /**
   * Adds bytes and returns the blocks that are now complete. After an error, this object must not be used again.
   * @throws Fault INPUT_NOT_JSON | INPUT_FORMAT | INPUT_ITEM_TOO_LARGE | REQUEST_INVALID with the number of the line.
   */
  push(chunk: Uint8Array): Block[] {
    const last = chunk.lastIndexOf(newline);
    if (last < 0) {
      this.#keep(chunk);
      return [];
    }
    const run = this.#withCarry(chunk.subarray(0, last + 1));
    this.#carry = [];
    this.#carried = 0;
    const blocks = this.#addLines(run);
    this.#keep(chunk.subarray(last + 1));
    return blocks;
  }

  /** Completes the file. A last line without a line end also counts as a line. Returns the blocks that are now complete. */
  end(): readonly Block[] {
    const rest = this.#withCarry(new Uint8Array(0));
    return rest.length > 0 ? this.#addLines(Buffer.concat([rest, Uint8Array.of(newline)])) : [];
  }

  #keep(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    // Copy the bytes: the caller's buffer may belong to a pool that is reused.
    this.#carry.push(bytes.slice());
    this.#carried += bytes.length;
    if (this.#carried > lineBytesMax) throw createItemTooLargeFault(this.place(this.#line + 1), this.#line + 1);
  }

  #withCarry(bytes: Uint8Array): Uint8Array {
    return this.#carried === 0 ? bytes : Buffer.concat([...this.#carry, bytes]);
  }

  /** Adds complete lines. */
  #addLines(run: Uint8Array): Block[] {
    const items: string[] = [];
    for (const line of this.#decodeLines(run)) {
      this.#line += 1;
      const item = this.#toItem(line.endsWith('\r') ? line.slice(0, -1) : line);
      if (item !== undefined) items.push(item);
    }
    if (this.builder.items + items.length > itemsMax) throw createTooManyItemsFault();
    return this.builder.addAll(items);
  }

  #decodeLines(run: Uint8Array): Iterable<string> {
    return isUtf8(run) ? this.#decoder.decode(run).split('\n').slice(0, -1) : this.#decodeUntilInvalid(run);
  }

  /** Yields the lines before the invalid one, because an error in one of them must be reported first. */
  *#decodeUntilInvalid(run: Uint8Array): Generator<string> {
    for (let from = 0; from < run.length;) {
      const line = run.subarray(from, run.indexOf(newline, from));
      if (!isUtf8(line)) throw createNotUtf8Fault(line, this.#line + 1, this.place);
      yield this.#decoder.decode(line);
      from += line.length + 1;
    }
  }

  /** Returns the JSON text of the item in a line, or undefined if the line is skipped. */
  #toItem(text: string): string | undefined {
    const item = this.kind === 'text' ? JSON.stringify(text) : text;
    if (isItemTooLarge(item)) throw createItemTooLargeFault(this.place(this.#line), this.#line);
    const isBlank = text.trim() === '';
    if (this.kind === 'text' && isBlank) this.blankItems += 1;
    if (this.kind === 'text') return item;
    if (isBlank) return undefined;
    checkJson(text, this.#line, this.place);
    if (this.kind === 'guessedJson' && changesAsNumber(text))
      throw createChangedNumberFault(text, this.#line, this.place);
    return keepPlain(item);
  }
}

/** Maximum length of a line in bytes: an item and its line end. */
const lineBytesMax = limits.itemBytesMax + 2;

/** Returns whether the JSON text of an item exceeds the limit. A character has at most three bytes, so most items need no count. */
export const isItemTooLarge = (item: string): boolean =>
  3 * item.length > limits.itemBytesMax && Buffer.byteLength(item) > limits.itemBytesMax;

function checkJson(text: string, line: number, place: (line: number) => string): void {
  if (isNestedDeeper(text, limits.jsonDepthMax))
    throw new Fault('INPUT_NOT_JSON', `${place(line)} is nested too deeply`, {
      field: 'input',
      expected: `at most ${limits.jsonDepthMax} levels of arrays and objects`,
      line,
      text: text.slice(0, shownChars),
    });
  try {
    JSON.parse(text);
  } catch (error) {
    const column = findColumn(getErrorMessage(error), text);
    const where = column === undefined ? place(line) : `${place(line)}, column ${column}`;
    throw new Fault('INPUT_NOT_JSON', `${where} is not JSON: ${text.slice(0, shownChars)}`, {
      field: 'input',
      expected: 'one JSON value per line',
      line,
      text: text.slice(0, shownChars),
      hint: `${line === 1 && text.startsWith('[') ? 'for one JSON array use --format json; ' : ''}for plain text use --format lines`,
    });
  }
}

/** Returns the column of a JSON error, or undefined if it is unknown. V8 reports a position only for some errors. */
function findColumn(message: string, text: string): number | undefined {
  const position = /at position (\d+)/.exec(message)?.[1];
  if (position !== undefined) return Number(position) + 1;
  return message.startsWith('Unexpected end') ? text.length + 1 : undefined;
}

/** The fault of an item that is too large for a message. `what` names the item. */
export function createItemTooLargeFault(what: string, line?: number): Fault {
  return new Fault('INPUT_ITEM_TOO_LARGE', `${what} is larger than ${limits.itemBytesMax} bytes`, {
    field: 'input',
    expected: `items of at most ${limits.itemBytesMax} bytes as JSON`,
    line,
    hint: 'store the data where every node can read it, and send its address as the item',
  });
}

function createNotUtf8Fault(bytes: Uint8Array, line: number, place: (line: number) => string): Fault {
  return new Fault('INPUT_NOT_JSON', `${place(line)} is not UTF-8`, {
    field: 'input',
    expected: 'text encoded in UTF-8',
    line,
    text: new TextDecoder().decode(bytes.subarray(0, shownChars)),
    hint: encodingHint,
  });
}

function createChangedNumberFault(text: string, line: number, place: (line: number) => string): Fault {
  return new Fault('INPUT_FORMAT', `${place(line)} would change as a number: ${text.slice(0, shownChars)}`, {
    field: 'input',
    line,
    hint: 'use --format lines to get all lines as text, or --format ndjson to get them as numbers',
  });
}

function createTooManyItemsFault(): Fault {
  return new Fault('REQUEST_INVALID', `the input has more than ${itemsMax} items`, {
    field: 'input',
    expected: `at most ${itemsMax} items`,
    hint: 'combine several values into one item',
  });
}
