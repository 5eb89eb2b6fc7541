/**
 * A timer of a node. `seqNo` identifies a probe or ping, and `name` identifies a suspect. If that probe, ping or suspicion has ended, the
 * timer has no effect.
 */
export type Timer =
  | { readonly kind: 'probeTick' | 'gossipTick' | 'pushPullTick' | 'queueCheckTick' }
  | { readonly kind: 'probeTimeout' | 'probeEnd' | 'relayEnd' | 'pingEnd'; readonly seqNo: number }
  | { readonly kind: 'suspicion' | 'remind'; readonly name: string };

interface Entry {
  readonly at: number;
  readonly order: number;
  readonly timer: Timer;
}

/** Timers in the order of their due time, then in the order in which they were set (a binary heap). */
export class Timers {
  readonly #heap: Entry[] = [];
  #order = 0;

  /** Due time of the next timer, or undefined if no timer is set. */
  get next(): number | undefined {
    return this.#heap[0]?.at;
  }

  /** Number of timers. This includes timers whose probe, ping or suspicion has ended. */
  get size(): number {
    return this.#heap.length;
  }

  set(at: number, timer: Timer): void {
    const heap = this.#heap;
    heap.push({ at, order: this.#order++, timer });
    for (let child = heap.length - 1; child > 0;) {
      const parent = (child - 1) >> 1;
      if (!this.#swapIfEarlier(child, parent)) return;
      child = parent;
    }
  }

  /** Removes and returns the next timer that is due at `now`. */
  take(now: number): { readonly at: number; readonly timer: Timer } | undefined {
    const [first] = this.#heap;
    if (first === undefined || first.at > now) return undefined;
    const last = this.#heap.pop();
    if (last !== undefined && this.#heap.length > 0) {
      this.#heap[0] = last;
      this.#sink();
    }
    return first;
  }

  /** Removes the earliest timers, until `isStale` returns false for the next one. */
  discard(isStale: (timer: Timer) => boolean): void {
    for (let [first] = this.#heap; first !== undefined && isStale(first.timer); [first] = this.#heap)
      this.take(first.at);
  }

  #sink(): void {
    for (let parent = 0; ;) {
      const left = parent * 2 + 1;
      const right = parent * 2 + 2;
      const child = this.#isEarlier(right, left) ? right : left;
      if (!this.#swapIfEarlier(child, parent)) return;
      parent = child;
    }
  }

  #swapIfEarlier(child: number, parent: number): boolean {
    if (!this.#isEarlier(child, parent)) return false;
    const a = this.#heap[child];
    const b = this.#heap[parent];
    if (a === undefined || b === undefined) return false;
    this.#heap[child] = b;
    this.#heap[parent] = a;
    return true;
  }

  #isEarlier(a: number, b: number): boolean {
    const left = this.#heap[a];
    const right = this.#heap[b];
    if (left === undefined || right === undefined) return false;
    return left.at < right.at || (left.at === right.at && left.order < right.order);
  }
}
