interface Entry<T> {
  readonly value: T;
  rank: number;
  order: number;
}

/**
 * Values in ascending order of their `rank`, and of their `order` if two ranks are equal. The queue is a binary heap with an index of
 * positions. So `peek` takes constant time, and a change takes logarithmic time.
 */
export class RankedQueue<T> {
  readonly #heap: Entry<T>[] = [];
  readonly #at = new Map<T, number>();

  get size(): number {
    return this.#heap.length;
  }
  has(value: T): boolean {
    return this.#at.has(value);
  }
  peek(): T | undefined {
    return this.#heap[0]?.value;
  }
  /** The smallest rank. Infinity if the queue is empty. */
  get leastRank(): number {
    return this.#heap[0]?.rank ?? Number.POSITIVE_INFINITY;
  }

  /** Returns the values at the top of the heap. Omits only values that come after a returned value for which `isEnough` is true. */
  listTop(isEnough: (value: T) => boolean): T[] {
    const values: T[] = [];
    const positions = [0];
    for (const at of positions) {
      const entry = this.#heap[at];
      if (entry === undefined) continue;
      values.push(entry.value);
      if (!isEnough(entry.value)) positions.push(2 * at + 1, 2 * at + 2);
    }
    return values;
  }

  /** Adds the value, or updates its position if its rank changed. */
  set(value: T, rank: number, order: number): void {
    const at = this.#at.get(value);
    const entry = at === undefined ? undefined : this.#heap[at];
    if (at === undefined || entry === undefined) {
      this.#heap.push({ value, rank, order });
      this.#rise(this.#heap.length - 1);
    } else if (entry.rank !== rank || entry.order !== order) {
      Object.assign(entry, { rank, order });
      this.#sink(this.#rise(at));
    }
  }

  delete(value: T): void {
    const at = this.#at.get(value);
    if (at === undefined) return;
    this.#at.delete(value);
    const last = this.#heap.pop();
    if (last === undefined || last.value === value) return;
    this.#put(at, last);
    this.#sink(this.#rise(at));
  }

  #put(at: number, entry: Entry<T>): void {
    this.#heap[at] = entry;
    this.#at.set(entry.value, at);
  }

  /** Moves the entry up while it precedes its parent. Returns its new position. */
  #rise(from: number): number {
    const entry = this.#heap[from];
    if (entry === undefined) return from;
    let at = from;
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = this.#heap[above];
      if (parent === undefined || !precedes(entry, parent)) break;
      this.#put(at, parent);
      at = above;
    }
    this.#put(at, entry);
    return at;
  }

  /** Moves the entry down while a child precedes it. */
  #sink(from: number): void {
    const entry = this.#heap[from];
    if (entry === undefined) return;
    let at = from;
    for (;;) {
      const left = this.#heap[2 * at + 1];
      const right = this.#heap[2 * at + 2];
      const isRight = left !== undefined && right !== undefined && precedes(right, left);
      const child = isRight ? right : left;
      if (child === undefined || !precedes(child, entry)) break;
      this.#put(at, child);
      at = 2 * at + (isRight ? 2 : 1);
    }
    this.#put(at, entry);
  }
}

const precedes = (a: Entry<unknown>, b: Entry<unknown>): boolean =>
  a.rank < b.rank || (a.rank === b.rank && a.order < b.order);
