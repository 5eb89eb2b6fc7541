import { tickMs } from './messages.js';
import type { SchedulerState } from './scheduler-types.js';

/** Adds a tick for a plan that is due before the next regular one, such as the next start of a rate. The caller provides the timer. */
export class ReviewTimer {
  /** The time of the earliest timer that has not fired. A later one has no effect. */
  #dueAt = Number.POSITIVE_INFINITY;

  constructor(
    private readonly callAfter: (ms: number, fire: () => void) => void,
    private readonly tick: () => void,
  ) {}

  /** Must be called after each step. */
  update({ assigner: { nextReviewAt } }: SchedulerState, now: number): void {
    if (nextReviewAt >= this.#dueAt || nextReviewAt <= now || nextReviewAt > now + tickMs) return;
    this.#dueAt = nextReviewAt;
    this.callAfter(Math.ceil(nextReviewAt - now), () => {
      if (this.#dueAt !== nextReviewAt) return;
      this.#dueAt = Number.POSITIVE_INFINITY;
      this.tick();
    });
  }
}
