// Virtual time for code that uses promises, and servers whose work takes virtual time.
import { setImmediate as flushPromises } from 'node:timers/promises';
import { RankedQueue } from '../../libs/scheduler/dist/core/assigner/queues/ranked-queue.js';

/** A clock that jumps to its next timer. Timers with the same time run in the order of their creation, so all runs are identical. */
export class VirtualClock {
  #now = 0;
  #timersSet = 0;
  #timers = new RankedQueue();

  monotonic = () => this.#now;
  now = () => Math.floor(this.#now);

  callAfter(ms, act) {
    const timer = { act };
    this.#timers.set(timer, this.#now + Math.max(0, ms), (this.#timersSet += 1));
    return () => this.#timers.delete(timer);
  }

  callEvery(ms, act) {
    const repeat = () => {
      cancel = this.callAfter(ms, repeat);
      act();
    };
    let cancel = this.callAfter(ms, repeat);
    return () => cancel();
  }

  /** Runs timers until `isDone` returns true. The promises that a timer resolves continue before the next timer. */
  async runUntil(isDone) {
    while (!isDone()) {
      const timer = this.#timers.peek();
      this.#now = this.#timers.leastRank;
      this.#timers.delete(timer);
      timer.act();
      await flushPromises();
    }
  }
}

/** A process with one thread. It serves one request at a time, in the order of their arrival. */
export class Server {
  #freeAt = 0;

  /** @param {number} slowness multiplies all costs */
  constructor(clock, slowness) {
    this.clock = clock;
    this.slowness = slowness;
  }

  /** Calls `act` when the earlier requests and this one have used their time. */
  serve(costMs, act) {
    const now = this.clock.monotonic();
    this.#freeAt = Math.max(now, this.#freeAt) + costMs * this.slowness;
    this.clock.callAfter(this.#freeAt - now, act);
  }
}
