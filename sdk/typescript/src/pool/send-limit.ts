/** The cluster gets the calls of about this time in advance (ms). */
const aheadMs = 1_000;

/**
 * Decides how many calls a pool may have in the cluster. The others wait in the client, where an abort still prevents them. Each worker
 * needs one call that runs and one that waits. Short calls need more, because the cluster sends them to its workers in batches. So the
 * limit also includes as many calls as have ended recently. It doubles with each round trip until the workers are busy.
 */
export class SendLimit {
  /** Number of calls that the cluster can run at once. */
  workers = 1;
  /** Number of recent outcomes. It decays exponentially, so at a steady rate it equals the outcomes of {@link aheadMs}. */
  #recent = 0;
  #countedAtMs = 0;

  /** `nowMs` comes from a monotonic clock. */
  countOutcome(nowMs: number): void {
    this.#recent = this.#decay(nowMs) + 1;
    this.#countedAtMs = nowMs;
  }

  calculate(nowMs: number): number {
    return 2 * this.workers + Math.floor(this.#decay(nowMs));
  }

  #decay(nowMs: number): number {
    return this.#recent * Math.exp((this.#countedAtMs - nowMs) / aheadMs);
  }
}
