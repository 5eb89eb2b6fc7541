import { limits } from '@das/contracts';

/** A stored sequence of items as NDJSON. Each line has a line end. Blocks and items are numbered from 0. */
export interface Block {
  readonly no: number;
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
  /** The objects to which the items refer. */
  readonly objects?: readonly string[];
}

/** Blocks in order, as they are completed. */
export type InputBlocks = AsyncIterable<readonly Block[]> | Iterable<readonly Block[]>;

const newline = 0x0a;

/** Packs items into blocks within the bounds of `limits`. The boundaries depend only on the items, not on when they arrive. */
export class BlockBuilder {
  #chunks: Uint8Array[] = [];
  #filled = 0;
  #no = 0;
  #from = 0;
  #items = 0;

  /** Number of items added so far. */
  get items(): number {
    return this.#items;
  }

  /** Adds one item (its JSON text, without a line end). Returns the blocks that are now complete. */
  add(item: Uint8Array): Block[] {
    return this.#addLines(Buffer.concat([item, Uint8Array.of(newline)]));
  }

  /** Like {@link add}, but several times faster for small items, because they are encoded and copied together. */
  addAll(items: readonly string[]): Block[] {
    return items.length === 0 ? [] : this.#addLines(Buffer.from(`${items.join('\n')}\n`));
  }

  #addLines(lines: Uint8Array): Block[] {
    const blocks: Block[] = [];
    let rest = lines;
    while (rest.length > 0) {
      rest = rest.subarray(this.#fill(rest));
      if (rest.length > 0 || this.#isFull) blocks.push(...this.flush());
    }
    return blocks;
  }

  get #isFull(): boolean {
    return this.#filled >= limits.blockBytes || this.#items - this.#from >= limits.blockItemsMax;
  }

  /** Adds the first lines that fit to the current block, and returns their size. Any line fits into an empty block. */
  #fill(lines: Uint8Array): number {
    const start = this.#filled;
    let size = 0;
    while (size < lines.length && !this.#isFull) {
      const end = lines.indexOf(newline, size) + 1;
      if (this.#filled > 0 && start + end > limits.blockBytes) break;
      size = end;
      this.#filled = start + end;
      this.#items += 1;
    }
    this.#chunks.push(lines.subarray(0, size));
    return size;
  }

  /** Returns the current block, if it contains items. */
  flush(): readonly Block[] {
    if (this.#filled === 0) return [];
    const block = { no: this.#no, from: this.#from, to: this.#items, bytes: Buffer.concat(this.#chunks) };
    this.#chunks = [];
    this.#filled = 0;
    this.#no += 1;
    this.#from = this.#items;
    return [block];
  }
}
