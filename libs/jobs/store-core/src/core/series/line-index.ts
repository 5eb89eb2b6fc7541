/**
 * Finds the lines that have a key. This is a hash table with open addressing. A `Map` with a million texts needs several seconds, and its
 * garbage collection blocks the node.
 */
export class LineIndex {
  readonly #keys: string[] = [];
  readonly #hashes: number[] = [];
  /** The first line of each key, and the next line with the same key. Both use -1 for none. They are built at the first search. */
  #table: Int32Array | undefined;
  #next = new Int32Array();

  /** A random `seed` keeps a user from choosing keys that collide. */
  constructor(private readonly seed: number) {}

  /** Adds the next line. Must not be called after a search. */
  add(key: string): void {
    this.#keys.push(key);
    this.#hashes.push(this.#hash(key));
  }

  findFirst(key: string): number | undefined {
    const table = (this.#table ??= this.#build());
    const line = table[this.#findSlot(table, key, this.#hash(key))]!;
    return line < 0 ? undefined : line;
  }

  findNext(line: number): number | undefined {
    const next = this.#next[line]!;
    return next < 0 ? undefined : next;
  }

  #build(): Int32Array {
    const lines = this.#keys.length;
    const table = new Int32Array(2 ** Math.ceil(Math.log2(2 * lines + 1))).fill(-1);
    this.#next = new Int32Array(lines);
    for (let line = lines - 1; line >= 0; line--) {
      const slot = this.#findSlot(table, this.#keys[line]!, this.#hashes[line]!);
      this.#next[line] = table[slot]!;
      table[slot] = line;
    }
    return table;
  }

  /** Returns the slot that has the key, or else the free slot for it. */
  #findSlot(table: Int32Array, key: string, hash: number): number {
    for (let slot = hash & (table.length - 1); ; slot = (slot + 1) & (table.length - 1)) {
      const line = table[slot]!;
      if (line < 0 || (this.#hashes[line] === hash && this.#keys[line] === key)) return slot;
    }
  }

  /** The result has 30 bits, so that an array stores it without a box. */
  #hash(key: string): number {
    let hash = this.seed;
    for (let at = 0; at < key.length; at++) {
      hash = Math.imul(hash ^ key.charCodeAt(at), 0x5b_d1_e9_95);
      hash ^= hash >>> 15;
    }
    return hash & 0x3f_ff_ff_ff;
  }
}
