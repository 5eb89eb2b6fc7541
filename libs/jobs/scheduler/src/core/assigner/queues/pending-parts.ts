import { RankedQueue } from './ranked-queue.js';

/**
 * The open parts of a job that have no live attempt. Retried items come first, because they show whether the script works. Otherwise, the
 * lowest items come first, because the results of later items wait for them.
 */
export class PendingParts<
  Part extends { readonly tries: number; readonly from: number; readonly to: number; readonly cooldownUntil: number },
> {
  readonly #retries = new RankedQueue<Part>();
  readonly #others = new RankedQueue<Part>();
  /** Parts in their cooldown, sorted by the end of the cooldown. */
  readonly #cooling = new RankedQueue<Part>();

  get size(): number {
    return this.#retries.size + this.#others.size + this.#cooling.size;
  }

  /** The part whose cooldown ends first. */
  get nextCooling(): Part | undefined {
    return this.#cooling.peek();
  }

  push(part: Part, now: number): void {
    if (part.cooldownUntil > now) this.#cooling.set(part, part.cooldownUntil, 0);
    else this.enqueue(part);
  }

  delete(part: Part): void {
    for (const queue of [this.#cooling, this.#retries, this.#others]) queue.delete(part);
  }

  /** Makes parts available if their cooldown has ended. */
  endCooldowns(now: number): void {
    for (let part = this.#cooling.peek(); part !== undefined; part = this.#cooling.peek()) {
      if (part.cooldownUntil > now) return;
      this.#cooling.delete(part);
      this.enqueue(part);
    }
  }

  /** Returns the next part that may start. With `retriesOnly`, returns only a part whose item is retried. */
  peek(retriesOnly: boolean): Part | undefined {
    return this.#retries.peek() ?? (retriesOnly ? undefined : this.#others.peek());
  }

  protected enqueue(part: Part): void {
    (part.tries > 0 ? this.#retries : this.#others).set(part, part.from, 0);
  }
}
