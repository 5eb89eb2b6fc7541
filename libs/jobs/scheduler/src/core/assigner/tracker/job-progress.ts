import { RankedQueue } from '../queues/ranked-queue.js';
import type { LiveAttempt } from './tracked-node.js';

/** An item that has run for at most this time does not disprove an estimate (ms). */
const slowItemMs = 5_000;

/** Returns whether the item of an attempt has run for longer than the estimate. The speed of the other items does not predict its end. */
const disproves = (live: LiveAttempt | undefined, etaMs = Infinity): boolean =>
  (live?.itemMs ?? 0) > Math.max(etaMs, slowItemMs);

/** Decides when the clients of a job get a progress event, and whether it contains an estimate. */
export class JobProgress {
  /** The job has changed since its last event. */
  isDue = true;
  /** Live attempts with a slow item, the slowest first. */
  readonly slowAttempts = new RankedQueue<LiveAttempt>();
  /** The estimate in the last event (ms). */
  #etaMs: number | undefined;
  #idleText: string | undefined;

  /** Records for how long the current item of an attempt has run. */
  recordItemTime(live: LiveAttempt, itemMs: number): void {
    if (itemMs > slowItemMs) this.slowAttempts.set(live, -itemMs, 0);
    else if (live.itemMs > slowItemMs) this.slowAttempts.delete(live);
    live.itemMs = itemMs;
    this.isDue ||= disproves(live, this.#etaMs);
  }

  /**
   * Returns false if a job in which nothing runs would repeat its last event, which thousands of waiting jobs would do after each poll.
   * `idleText` is the content of the event of such a job.
   */
  isNews(idleText: string | undefined): boolean {
    const isSame = idleText !== undefined && idleText === this.#idleText;
    this.#idleText = idleText;
    return !isSame;
  }

  /** Records an event. Returns the estimate, unless a slow item disproves it. */
  report(etaMs: number | undefined): number | undefined {
    this.isDue = false;
    return (this.#etaMs = disproves(this.slowAttempts.peek(), etaMs) ? undefined : etaMs);
  }
}
