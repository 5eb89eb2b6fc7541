import type { Fault } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { callTryMs } from '@das/messaging';
import { isTransient } from './retry.js';

/** Numbers of requests that may await their reply. */
interface WindowSizes {
  /** After the client was idle. */
  readonly first: number;
  readonly max: number;
}

/** A reply that takes longer shows that requests wait in a queue (ms). The leader then makes longer parts too. */
const slowMs = 1_000;
/** The time until a repetition is this multiple of the recent reply time. */
const tryFactor = 3;

/**
 * Limits the requests of a client that await their reply. Every slot of the cluster can send one at the same moment. If they all waited at
 * the store, they would time out, and their repetitions would keep the store or the link overloaded. So they wait here instead.
 * Like TCP, the window grows with each fast reply and is halved by a slow one (RFC 5681, §3.1), and the time until a repetition follows the
 * time of the replies (RFC 6298).
 */
export class RequestWindow {
  #size: number;
  #running = 0;
  /** The times until the last three replies (ms). The shortest one counts, because a lost message makes a single request slow. */
  #recentMs = [0, 0, 0];
  readonly #waiting: Array<{ start(): void; fail(error: unknown): void }> = [];

  constructor(
    private readonly clock: Clock,
    private readonly sizes: WindowSizes = { first: 2, max: Infinity },
  ) {
    this.#size = sizes.first;
  }

  /**
   * Calls `request` as soon as the window has room, in the order of the calls. `tryMs` is the time after which it should repeat its message.
   * @throws the error of `request`; the transient fault of an earlier request, so that all callers learn of an outage at the same time.
   */
  async run<T>(request: (tryMs: number) => Promise<T>): Promise<T> {
    if (this.#running < this.#size) this.#running += 1;
    else await new Promise<void>((start, fail) => this.#waiting.push({ start, fail }));
    const sentAt = this.clock.monotonic();
    try {
      const reply = await request(Math.max(callTryMs, tryFactor * Math.min(...this.#recentMs)));
      this.#onReply(this.clock.monotonic() - sentAt);
      return reply;
    } catch (error) {
      if (isTransient(error)) this.#onOutage(error);
      throw error;
    } finally {
      this.#running -= 1;
      for (; this.#running < this.#size && this.#waiting.length > 0; this.#running += 1) this.#waiting.shift()!.start();
    }
  }

  #onReply(ms: number): void {
    this.#recentMs = [...this.#recentMs.slice(1), ms];
    if (ms > slowMs) this.#size = Math.ceil(this.#size / 2);
    else if (this.#waiting.length > 0) this.#size = Math.min(this.#size + 1, this.sizes.max);
    else if (this.#running === 1) this.#size = this.sizes.first;
  }

  /** The first waiter keeps its place. Otherwise, a request that always fails could take every turn. */
  #onOutage(fault: Fault): void {
    this.#size = Math.ceil(this.#size / 2);
    for (const waiter of this.#waiting.splice(1)) waiter.fail(fault);
  }
}
