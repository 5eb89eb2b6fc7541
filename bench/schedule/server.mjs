// A server whose work takes virtual time.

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
