/**
 * Callbacks that wait for results. Each callback has a number. The engine passes this number to the core, which returns it with the result.
 */
export class Pending<T> {
  readonly #callbacks = new Map<number, (result: T) => void>();
  #next = 1;

  /** Adds a callback and returns its number. */
  add(done: (result: T) => void): number {
    const id = this.#next++;
    this.#callbacks.set(id, done);
    return id;
  }

  /** Calls the callback with this number, once. */
  settle(id: number, result: T): void {
    const done = this.#callbacks.get(id);
    this.#callbacks.delete(id);
    done?.(result);
  }

  /** Calls all remaining callbacks. */
  settleAll(result: T): void {
    for (const id of [...this.#callbacks.keys()]) this.settle(id, result);
  }
}
