interface Entry {
  readonly at: number;
  readonly no: number;
  readonly run: () => void;
}

/**
 * A queue of functions, ordered by time. Functions with the same time run in the order in which they were added, so all runs with the same
 * seed are identical.
 */
export class VirtualTime {
  now = 0;
  #no = 0;
  readonly #heap: Entry[] = [];

  runAt(at: number, run: () => void): void {
    const entry = { at: Math.max(at, this.now), no: this.#no++, run };
    let low = 0;
    let high = this.#heap.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(entry, this.#heap[middle] as Entry)) low = middle + 1;
      else high = middle;
    }
    this.#heap.splice(low, 0, entry);
  }

  runAfter(ms: number, run: () => void): void {
    this.runAt(this.now + ms, run);
  }

  runUntil(end: number): void {
    for (let next = this.#heap.at(-1); next !== undefined && next.at <= end; next = this.#heap.at(-1)) {
      this.#heap.pop();
      this.now = next.at;
      next.run();
    }
    this.now = end;
  }
}

/** Returns whether `a` runs before `b`. Entries with the same time run in the order in which they were added. */
const isBefore = (a: Entry, b: Entry): boolean => a.at < b.at || (a.at === b.at && a.no < b.no);
