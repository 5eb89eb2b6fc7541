/** A map that only its subclass can change, so that derived values stay correct. */
export abstract class Table<Key, Value> {
  protected readonly rows = new Map<Key, Value>();

  get size(): number {
    return this.rows.size;
  }

  get(key: Key): Value | undefined {
    return this.rows.get(key);
  }

  keys(): Iterable<Key> {
    return this.rows.keys();
  }

  values(): Iterable<Value> {
    return this.rows.values();
  }

  has(key: Key): boolean {
    return this.rows.has(key);
  }
}
