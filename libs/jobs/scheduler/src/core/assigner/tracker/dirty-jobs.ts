import type { JobId } from '@das/kernel';
import { RankedQueue } from '../queues/ranked-queue.js';

/** The jobs that a plan must check: those that have changed, and those whose review is due. So its cost does not grow with the open jobs. */
export class DirtyJobs {
  readonly changed = new Set<JobId>();
  readonly #reviews = new RankedQueue<JobId>();

  /** Time at which the next review is due. */
  get nextReviewAt(): number {
    return this.#reviews.leastRank;
  }

  add(id: JobId): void {
    this.changed.add(id);
  }

  hasDue(now: number): boolean {
    return this.changed.size > 0 || this.nextReviewAt <= now;
  }

  /** Returns the jobs that may need a step now. Each one stays dirty until {@link settle}. */
  listDue(now: number): JobId[] {
    for (let id = this.#reviews.peek(); id !== undefined && this.nextReviewAt <= now; id = this.#reviews.peek()) {
      this.#reviews.delete(id);
      this.changed.add(id);
    }
    return [...this.changed];
  }

  /** Records that a job was checked or removed. It is due again at `reviewAt`, or after a change. */
  settle(id: JobId, reviewAt = Number.POSITIVE_INFINITY): void {
    this.changed.delete(id);
    if (reviewAt < Number.POSITIVE_INFINITY) this.#reviews.set(id, reviewAt, 0);
    else this.#reviews.delete(id);
  }
}
