const firstWaitMs = 5;
const longestWaitMs = 1_000;

/**
 * Limits the reports of repeated errors. After the first report, errors are dropped for 5 ms. This time doubles with each report, up to one
 * second.
 * For example, a host without free file descriptors fails to accept thousands of streams per second. The host recovers by itself, but
 * without this limit, the errors would fill the log.
 */
export class ErrorThrottle {
  #waitMs = 0;
  #silentUntil = -Infinity;
  #dropped = 0;

  /** `now` returns the time of any monotonic clock (ms). */
  constructor(private readonly now: () => number) {}

  /** Returns the message to report, or undefined if the error is dropped. */
  admit(message: string): string | undefined {
    const now = this.now();
    if (now < this.#silentUntil) {
      this.#dropped++;
      return undefined;
    }
    this.#waitMs = this.#waitMs === 0 ? firstWaitMs : Math.min(this.#waitMs * 2, longestWaitMs);
    this.#silentUntil = now + this.#waitMs;
    const more = this.#dropped === 0 ? '' : ` (and ${this.#dropped} times since the last report)`;
    this.#dropped = 0;
    return message + more;
  }

  /** Call this after a success. The next error is then reported at once. */
  reset(): void {
    this.#waitMs = 0;
    this.#silentUntil = -Infinity;
  }
}
