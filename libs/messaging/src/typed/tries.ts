import type { Fault } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import type { BusMessage } from '../ports/message-bus.js';

/** Result of one try. `reply` is valid only if there is no fault. */
export interface Outcome {
  readonly reply: BusMessage;
  readonly fault: Fault | undefined;
}

/**
 * The tries of one request. A late reply to an earlier try is accepted until the deadline of the request. This helps on a slow network,
 * where every reply may arrive after the timeout of its try. A late fault of an earlier try is ignored, because the newest try may still
 * succeed on another node.
 */
export class Tries {
  #count = 0;
  readonly #arrived: Outcome[] = [];
  #notify: Cancel = () => undefined;

  constructor(private readonly clock: Clock) {}

  /** Adds the next try. `outcome` must never reject. */
  add(outcome: Promise<Outcome>): void {
    const number = (this.#count += 1);
    void outcome.then((arrived) => {
      if (arrived.fault !== undefined && number < this.#count) return;
      this.#arrived.push(arrived);
      this.#notify();
    });
  }

  /** Returns the next result of any try, or undefined if none arrives within `timeoutMs`, or before `until` has resolved. */
  async waitForNext(timeoutMs: number, until?: Promise<unknown>): Promise<Outcome | undefined> {
    if (this.#arrived.length === 0) {
      await new Promise<void>((resolve) => {
        const cancel = this.clock.callAfter(timeoutMs, resolve);
        this.#notify = () => (cancel(), resolve());
        void until?.then(this.#notify);
      });
      this.#notify = () => undefined;
    }
    return this.#arrived.shift();
  }
}
