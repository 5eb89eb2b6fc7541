import type { Clock } from '@das/kernel';

const keptMs = 1_000;

/**
 * Computes the readiness at most once per second, because callers without a token must not cause load on the database. Until the node is
 * ready for the first time, only concurrent callers share a result, so that the start is not delayed.
 */
export class ReadinessCache {
  #reasons: Promise<string[]> = Promise.resolve([]);
  #validUntil = -Infinity;
  #wasReady = false;

  /** `check` returns the reasons why the node is not ready. */
  constructor(
    private readonly clock: Pick<Clock, 'monotonic'>,
    private readonly check: () => Promise<string[]>,
  ) {}

  read(): Promise<string[]> {
    if (this.clock.monotonic() < this.#validUntil) return this.#reasons;
    this.#validUntil = Infinity;
    this.#reasons = this.check()
      .then((reasons) => ((this.#wasReady ||= reasons.length === 0), reasons))
      .finally(() => (this.#validUntil = this.#wasReady ? this.clock.monotonic() + keptMs : -Infinity));
    return this.#reasons;
  }
}
