/** Errors with which a script decides whether a failed item is tried again: `das.Fail` and `das.Retry`. */

const afterMax = 24 * 3600;

/** Marks an error that prevents a retry. The TypeScript client has its own class `Fail` with this mark, because it cannot import `das`. */
const finalKey = Symbol.for('das-node.fail');

/** The item fails and is not tried again. */
export class Fail extends Error {
  name = this.constructor.name;

  get [finalKey]() {
    return true;
  }
}

/**
 * `das.Retry(message, { after })`: the item fails, and is tried again after `after` seconds if it has retries left. Without `after`, the
 * job's own pause between retries applies.
 */
export class Retry extends Error {
  name = this.constructor.name;

  /**
   * @param {string} [message]
   * @param {ErrorOptions & { after?: number }} [options]
   */
  constructor(message, { after, ...options } = {}) {
    super(message, options);
    if (after !== undefined && !(typeof after === 'number' && after >= 0 && after <= afterMax))
      throw new RangeError(
        `das.Retry: after must be a number of seconds from 0 to ${afterMax}, not ${String(after).slice(0, 100)}`,
      );
    this.after = after;
  }
}

/** Returns the decision of the script: false (no retry), the pause before the retry (ms), or undefined if the settings of the job apply. */
export function retryWish(thrown) {
  if (finalKey in Object(thrown)) return false;
  return thrown instanceof Retry && thrown.after !== undefined ? Math.round(thrown.after * 1000) : undefined;
}
