/* The error that prevents a retry. A process can have several copies of this file, so a symbol marks the error, and not its class. */

/** The workers of the cluster know this symbol too. */
const finalKey = Symbol.for('das-node.fail');

/**
 * Fails a call or an item without a retry, because another try would fail too. It is the same as `das.Fail` of a script, but code that
 * imports it from this package also loads outside a worker.
 * @example if (row.email === '') throw new Fail('the row has no email address');
 */
export class Fail extends Error {
  override name = this.constructor.name;

  /** */
  get [finalKey](): boolean {
    return true;
  }
}

/** Gives another error the effect of {@link Fail}. */
export const markFinal = <T extends Error>(error: T): T => Object.defineProperty(error, finalKey, { value: true });

/** Returns whether the call or the item that has thrown this value must not be tried again. */
export const isFinal = (thrown: unknown): boolean => finalKey in Object(thrown);
