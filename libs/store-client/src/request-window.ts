import type { Clock } from '@das/kernel';

/** Number of requests that a client may send at once after it was idle. */
const firstSize = 2;
/** A reply that takes longer shows that requests wait in a queue (ms). The bus repeats a request after four times as long. */
const slowMs = 500;

/**
 * Limits the requests of a client that await their reply. When a job starts, every slot of the cluster sends one. If they all waited at the
 * store, they would time out, and their repetitions would keep the store overloaded. So they wait here instead.
 * The window grows with each fast reply and is halved by a slow one, like that of TCP (RFC 5681, §3.1 and §4.1).
 */
export class RequestWindow {
  #size = firstSize;
  #running = 0;
  readonly #waiting: Array<() => void> = [];

  constructor(private readonly clock: Clock) {}

  /** Calls `request` as soon as the window has room. Requests start in the order of the calls. */
  async run<T>(request: () => Promise<T>): Promise<T> {
    if (this.#running < this.#size) this.#running += 1;
    else await new Promise<void>((start) => this.#waiting.push(start));
    const sentAt = this.clock.monotonic();
    try {
      return await request();
    } finally {
      this.#onEnd(this.clock.monotonic() - sentAt > slowMs);
    }
  }

  #onEnd(wasSlow: boolean): void {
    this.#running -= 1;
    if (wasSlow) this.#size = Math.ceil(this.#size / 2);
    else if (this.#waiting.length > 0) this.#size += 1;
    for (; this.#running < this.#size && this.#waiting.length > 0; this.#running += 1) this.#waiting.shift()!();
    if (this.#running === 0) this.#size = firstSize;
  }
}
