import { Fault } from '@das/contracts';
import { apiLimits } from '../shared/config.js';

/** Bounds the submissions that a node handles at once, and so their memory. Each user has its own bound, so none can block the others. */
export class Admission {
  readonly #running = new Map<string, number>();

  /** @throws Fault NODE_BUSY without calling `submit`; the errors of `submit`. */
  async run<T>(user: string, submit: () => Promise<T>): Promise<T> {
    if (this.#count(user) >= apiLimits.submissionsMax)
      throw new Fault('NODE_BUSY', `this node already handles ${apiLimits.submissionsMax} submissions of ${user}`, {
        hint: 'this request has created no job; repeat it in a few seconds',
      });
    this.#running.set(user, this.#count(user) + 1);
    try {
      return await submit();
    } finally {
      if (this.#count(user) === 1) this.#running.delete(user);
      else this.#running.set(user, this.#count(user) - 1);
    }
  }

  #count(user: string): number {
    return this.#running.get(user) ?? 0;
  }
}
