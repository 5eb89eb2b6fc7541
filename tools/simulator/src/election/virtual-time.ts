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
  /** A binary heap. The next entry is the first one. */
  readonly #heap: Entry[] = [];

  runAt(at: number, run: () => void): void {
    const entry = { at: Math.max(at, this.now), no: this.#no++, run };
    const heap = this.#heap;
    let place = heap.length;
    for (
      let parent = (place - 1) >> 1;
      place > 0 && isBefore(entry, heap[parent] as Entry);
      parent = (place - 1) >> 1
    ) {
      heap[place] = heap[parent] as Entry;
      place = parent;
    }
    heap[place] = entry;
  }

  runAfter(ms: number, run: () => void): void {
    this.runAt(this.now + ms, run);
  }

  runUntil(end: number): void {
    for (let next = this.#heap[0]; next !== undefined && next.at <= end; next = this.#heap[0]) {
      this.#removeFirst();
      this.now = next.at;
      next.run();
    }
    this.now = end;
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop() as Entry;
    let place = 0;
    for (let child = 1; child < heap.length; child = 2 * place + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Entry, heap[child] as Entry)) child += 1;
      if (isBefore(last, heap[child] as Entry)) break;
      heap[place] = heap[child] as Entry;
      place = child;
    }
    if (heap.length > 0) heap[place] = last;
  }
}

/** Returns whether `a` runs before `b`. Entries with the same time run in the order in which they were added. */
const isBefore = (a: Entry, b: Entry): boolean => a.at < b.at || (a.at === b.at && a.no < b.no);
