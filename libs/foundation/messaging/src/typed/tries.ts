import type { Cancel, Clock } from '@das/kernel';
import type { Outcome } from './replies.js';

/** Maximum time by which stalls postpone a deadline (ms). After a longer one, a request may be outdated. */
const lateMsMax = 30_000;

/**
 * The tries of one request. A late reply to an earlier try is accepted until the deadline of the request. This helps on a slow network,
 * where every reply may arrive after the timeout of its try. A late fault of an earlier try is ignored, because the newest try may still
 * succeed on another node.
 */
export class Tries<Body> {
  #count = 0;
  readonly #arrived: Outcome<Body>[] = [];
  #notify: Cancel = () => undefined;
  readonly #deadline: number;
  #lateMs = 0;

  constructor(
    private readonly clock: Clock,
    timeoutMs: number,
  ) {
    this.#deadline = clock.monotonic() + timeoutMs;
  }

  /** The time until the deadline of the request. A late timer postpones it, because a stalled process cannot read a reply. */
  get leftMs(): number {
    return this.#deadline + Math.min(this.#lateMs, lateMsMax) - this.clock.monotonic();
  }

  /** Adds the next try. `outcome` must never reject. */
  add(outcome: Promise<Outcome<Body>>): void {
    const number = (this.#count += 1);
    void outcome.then((arrived) => {
      if (arrived.fault !== undefined && number < this.#count) return;
      this.#arrived.push(arrived);
      this.#notify();
    });
  }

  /** Returns the next result of any try, or undefined if none arrives within `timeoutMs`, or before `until` has resolved. */
  async waitForNext(timeoutMs: number, until?: Promise<unknown>): Promise<Outcome<Body> | undefined> {
    if (this.#arrived.length === 0) {
      const due = this.clock.monotonic() + Math.max(0, timeoutMs);
      await new Promise<void>((resolve) => {
        const cancel = this.clock.callAfter(timeoutMs, resolve);
        this.#notify = () => (cancel(), resolve());
        void until?.then(this.#notify);
      });
      this.#notify = () => undefined;
      this.#lateMs += Math.max(0, this.clock.monotonic() - due);
    }
    return this.#arrived.shift();
  }
}
