import { Fail } from '../../fail.js';

/**
 * Fails the code of a pool that meets a difference between its worker and its caller. Libraries catch errors and continue with a default.
 * So if such an error does not reach the end of its call, all further calls of the worker fail with it.
 */
export class Differences {
  readonly #unreported = new Set<unknown>();

  /** Returns the error to throw. */
  create(message: string): Fail {
    const error = new Fail(message);
    // One is enough to fail, and a loop can catch millions.
    if (this.#unreported.size < 1_000) this.#unreported.add(error);
    return error;
  }

  /** @throws the error of `run`; Fail if code has caught an error of {@link create}. */
  async watch<T>(run: () => T): Promise<Awaited<T>> {
    this.#check();
    let result: Awaited<T>;
    try {
      result = await run();
    } catch (thrown) {
      if (!this.#unreported.delete(thrown)) this.#check();
      throw thrown;
    }
    this.#check();
    return result;
  }

  #check(): void {
    for (const error of this.#unreported) throw error;
  }
}
