/** Errors with which a script decides whether a failed item is tried again: `das.Fail` and `das.Retry`. */

const afterMax = 24 * 3600;

/** The TypeScript client has its own classes with these marks, because it cannot import `das`. */
const finalKey = Symbol.for('das-node.fail');
const retryKey = Symbol.for('das-node.retry');

/** The item fails and is not tried again. */
export class Fail extends Error {
  name = this.constructor.name;

  get [finalKey]() {
    return true;
  }
}

/**
 * `das.Retry(message, { after })`: the item fails, and is tried again after `after` seconds if it has retries left. Without `after`, the
 * job's own pause between retries applies. With `pause`, the first quota of the job waits too, and the item uses no retry.
 */
export class Retry extends Error {
  name = this.constructor.name;

  /**
   * @param {string} [message]
   * @param {ErrorOptions & { after?: number, pause?: boolean }} [options]
   */
  constructor(message, { after, pause = false, ...options } = {}) {
    super(message, options);
    if (after !== undefined && !(typeof after === 'number' && after >= 0 && after <= afterMax))
      throw new RangeError(
        `das.Retry: after must be a number of seconds from 0 to ${afterMax}, not ${String(after).slice(0, 100)}`,
      );
    this.after = after;
    this.pause = pause;
  }

  get [retryKey]() {
    const afterMs = this.after === undefined ? undefined : Math.round(this.after * 1000);
    return this.pause ? { pauseMs: afterMs ?? null } : afterMs;
  }
}

/** Returns the decision of the script, as the field `retry` of a failure. It is undefined if the settings of the job apply. */
export const retryWish = (thrown) => (finalKey in Object(thrown) ? false : Object(thrown)[retryKey]);

/** Returns how much a failure counts towards the end of its part. A pause ends the part, so that no further item starts. */
export const weighFailure = ({ retry }) => (typeof retry === 'object' ? Infinity : 1);
