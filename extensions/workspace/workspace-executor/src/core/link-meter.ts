const mebibyte = 1024 * 1024;
/** Smaller frames arrive in one burst, so they say nothing about the link. */
const sampleBytesMin = 192 * 1024;
const samplesMax = 7;
/** A needed extent waits behind guesses for about this time (ms). */
const queueMs = 40;
const windowBytes = { least: mebibyte / 2, first: 2 * mebibyte, most: 8 * mebibyte };
/** Below this rate (bytes per ms; 250 Mbit/s), compression saves more time than it costs the submitter. */
const slowRate = 31_250;
/** Above this round trip (ms), a guess that saves one is worth a few that are wasted. */
const farMs = 2;

const findMedian = (values: readonly number[]): number | undefined =>
  values.toSorted((one, other) => one - other)[values.length >> 1];

/** Estimates the link to the submitter from the replies that arrive. Its values only steer guesses. */
export class LinkMeter {
  #roundTripMs = Infinity;
  readonly #rates: number[] = [];
  /** The latest times until a small reply (ms). */
  readonly #waits: number[] = [];

  /** `waitedMs`: since the request. `receivedMs`: between the first and the last byte, which does not include the work of the submitter. */
  addReply(bytes: number, waitedMs: number, receivedMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, waitedMs);
    const [samples, value] =
      bytes < sampleBytesMin ? [this.#waits, waitedMs] : [this.#rates, bytes / Math.max(receivedMs, 0.1)];
    if (samples.push(value) > samplesMax) samples.shift();
  }

  /** The amount of guesses that may be on their way (bytes). */
  get windowBytes(): number {
    if (this.#rate === undefined) return windowBytes.first;
    return Math.min(windowBytes.most, Math.max(windowBytes.least, this.#rate * (this.#roundTripMs + queueMs)));
  }

  get isSlow(): boolean {
    return this.#rates.length > 2 && this.#rate! < slowRate;
  }

  /** A busy submitter is far too, because each request waits for its processor. */
  get isFar(): boolean {
    return this.#waits.length === samplesMax && findMedian(this.#waits)! > farMs;
  }

  /** The median (bytes per ms). */
  get #rate(): number | undefined {
    return findMedian(this.#rates);
  }
}
