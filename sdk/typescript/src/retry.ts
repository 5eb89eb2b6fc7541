/* The error that asks for a retry. As for `Fail`, a symbol marks the error, and not its class. */

/** The workers of the cluster know this symbol too. */
const retryKey = Symbol.for('das-node.retry');
/** The cluster's `limits.retryAfterMsMax` (s). The workers load this file, and have no contracts. */
const afterMax = 24 * 3600;
/** The cluster's `limits.pausesMax`. */
export const pausesMax = 100;

/** The options of {@link Retry}. */
export interface RetryErrorOptions extends ErrorOptions {
  /** Time until the next try (s, at most a day). Default: a pause that grows with each try. */
  readonly after?: number | undefined;
  /** With true, no other item of the tenant, or else of the pool, starts during that time, and no retry is used. An item fails after 100 such pauses. */
  readonly pause?: boolean | undefined;
}

/**
 * Fails a call or an item, and chooses the time of its next try. It is the same as `das.Retry` of a script, but code that imports it from
 * this package also loads outside a worker.
 * @example if (response.status === 429) throw new Retry('429', { after: 30, pause: true });
 */
export class Retry extends Error {
  override name = this.constructor.name;
  readonly after: number | undefined;
  readonly pause: boolean;

  /** @throws RangeError, TypeError if an option is invalid. */
  constructor(message?: string, { after, pause = false, ...options }: RetryErrorOptions = {}) {
    super(message, options);
    if (after !== undefined && !(typeof after === 'number' && after >= 0 && after <= afterMax))
      throw new RangeError(
        `Retry: after must be a number of seconds from 0 to ${afterMax}, not ${String(after).slice(0, 100)}`,
      );
    if (typeof pause !== 'boolean') throw new TypeError('Retry: pause must be true or false; give the time as after');
    this.after = after;
    this.pause = pause;
    const afterMs = after === undefined ? undefined : Math.round(after * 1000);
    Object.defineProperty(this, retryKey, { value: pause ? { pauseMs: afterMs ?? null } : afterMs });
  }
}

/** Returns the pause of a quota for which a thrown value asks, if any. With null, the cluster chooses its duration. */
export function readPause(thrown: unknown): { readonly pauseMs: number | null } | undefined {
  const wish = Reflect.get(Object(thrown) as object, retryKey) as { pauseMs: number | null } | number | undefined;
  return typeof wish === 'object' ? wish : undefined;
}

/** Returns the error of a call that asks for a pause. Its caller gets it only after the last pause, so it explains that limit. */
export function explainPauses(thrown: unknown): Error {
  const { name, message, stack, cause } = thrown as Error;
  const hint = `a call fails after ${pausesMax} pauses; give its Retry a longer time in after, or lower the rate of the pool`;
  const error = new Error(`${message}\nhint: ${hint}`, cause === undefined ? {} : { cause });
  return Object.assign(error, { name, stack, [retryKey]: readPause(thrown) });
}
