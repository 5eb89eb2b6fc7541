import type { Pool, PoolClient } from 'pg';

/** Adds a priority to the pool, which has none. Each caller asks the pool for one connection, but may get the one of another caller. */
export class ConnectionQueue {
  readonly #waiting: { readonly isUrgent: boolean; readonly settle: (outcome: Promise<PoolClient>) => void }[] = [];

  constructor(private readonly pool: Pool) {}

  /** A free connection goes to an urgent caller first. An error of the pool, such as a timeout, goes to the caller that has waited longest. */
  take(isUrgent: boolean): Promise<PoolClient> {
    const outcome = this.pool.connect();
    const handTo = (index: number): void => this.#waiting.splice(index, 1)[0]?.settle(outcome);
    const findUrgent = (): number => this.#waiting.findIndex((caller) => caller.isUrgent);
    outcome.then(
      () => handTo(Math.max(0, findUrgent())),
      () => handTo(0),
    );
    return new Promise((settle) => this.#waiting.push({ isUrgent, settle }));
  }
}
