import type { Cancel, Clock } from '../../ports/clock.js';

interface Timer {
  readonly at: number;
  readonly order: number;
  readonly fire: () => void;
  cancelled: boolean;
}

/**
 * Time that advances only when a test calls `advance`. Timers fire in the order of their time. Timers with the same time fire in the order
 * in which they were set.
 */
export class VirtualTime {
  #heap: Timer[] = [];
  #order = 0;
  #now = 0;

  get now(): number {
    return this.#now;
  }

  callAt(time: number, fire: () => void): Cancel {
    const timer: Timer = { at: Math.max(time, this.#now), order: this.#order++, fire, cancelled: false };
    this.#push(timer);
    return () => {
      timer.cancelled = true;
    };
  }

  callAfter(ms: number, fire: () => void): Cancel {
    return this.callAt(this.#now + ms, fire);
  }

  /** Number of timers that have neither fired nor been cancelled. */
  get pending(): number {
    return this.#heap.filter(({ cancelled }) => !cancelled).length;
  }

  /** Advances the time by `ms` and fires all timers that become due. This includes timers that are set by these timers. */
  advance(ms: number): void {
    this.advanceTo(this.#now + ms);
  }

  /** Like {@link advance}, up to a point in time. The time never goes back. */
  advanceTo(time: number): void {
    while (this.fireNext(time));
    this.#now = Math.max(this.#now, time);
  }

  /** Advances to the next timer and fires it. Returns false if no timer is due by `until`. */
  fireNext(until = Infinity): boolean {
    for (let next = this.#heap[0]; next !== undefined && next.at <= until; next = this.#heap[0]) {
      this.#pop();
      if (next.cancelled) continue;
      this.#now = next.at;
      next.fire();
      return true;
    }
    return false;
  }

  /** Advances in small steps until the condition is true. Returns false if it is still false after `maxMs`. */
  advanceUntil(holds: () => boolean, maxMs: number, stepMs = 10): boolean {
    for (let passed = 0; passed < maxMs; passed += stepMs) {
      if (holds()) return true;
      this.advance(stepMs);
    }
    return holds();
  }

  #push(timer: Timer): void {
    const heap = this.#heap;
    let child = heap.push(timer) - 1;
    while (child > 0) {
      const parent = (child - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || !isEarlier(timer, above)) break;
      heap[child] = above;
      child = parent;
    }
    heap[child] = timer;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let parent = 0;
    for (;;) {
      const left = heap[parent * 2 + 1];
      const right = heap[parent * 2 + 2];
      if (left === undefined) break;
      const [child, below] =
        right !== undefined && isEarlier(right, left) ? [parent * 2 + 2, right] : [parent * 2 + 1, left];
      if (!isEarlier(below, last)) break;
      heap[parent] = below;
      parent = child;
    }
    heap[parent] = last;
  }
}

function isEarlier(a: Timer, b: Timer): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}

/** The clock of one node on virtual time. While it is paused, the node does nothing, like a stopped process. */
export class VirtualClock implements Clock {
  #paused = false;
  readonly #timers: (() => void)[] = [];
  readonly #inbox: (() => void)[] = [];

  constructor(private readonly time: VirtualTime) {}

  now(): number {
    return this.time.now;
  }

  callAt(time: number, fire: () => void): Cancel {
    let cancelled = false;
    const cancel = this.time.callAt(time, () => {
      const run = (): void => void (cancelled ? undefined : fire());
      if (this.#paused) this.#timers.push(run);
      else run();
    });
    return () => {
      cancelled = true;
      cancel();
    };
  }

  drain(done: () => void): void {
    for (let next = this.#inbox.shift(); next !== undefined; next = this.#inbox.shift()) next();
    done();
  }

  /** Delivers an event to the node. While the node is paused, the event waits. */
  deliver(what: () => void): void {
    if (this.#paused) this.#inbox.push(what);
    else what();
  }

  /** Pauses the node like SIGSTOP. */
  pause(): void {
    this.#paused = true;
  }

  /** Resumes the node. Due timers fire before received messages are processed, like in the event loop of Node.js. */
  resume(): void {
    this.#paused = false;
    for (const fire of this.#timers.splice(0)) fire();
    this.drain(() => undefined);
  }
}
