import { RankedQueue } from './ranked-queue.js';

/**
 * Slot time that each occupied slot adds to the rank of its job (ms). This time is divided by the priority of the job. The job with the
 * lowest rank gets the next slot, so a job with many slots waits longer.
 */
const runningMs = 1_000;
/**
 * Slot time that the next attempt adds to the rank of its job (ms). This time is divided by the priority, so a job with a low priority
 * waits longer.
 */
const nextMs = 80;
/**
 * Maximum slot time by which a job can exceed its share (ms). Without this limit, a job would get no slot for hours after a very long part.
 */
const aheadMaxMs = 10_000;

/** The slots that a job uses now, and whether it needs another one. */
export interface Demand {
  readonly priority: number;
  /** Number of slots that the attempts of the job occupy. */
  readonly running: number;
  /** The job has a part that a node could run now. */
  readonly isWaiting: boolean;
  /** Position among jobs with the same rank, the oldest first. */
  readonly order: number;
}

interface Share extends Demand {
  /** Slot time that the job has used, divided by its priority (ms). A new job starts with the virtual time, see {@link FairQueue}. */
  readonly used: number;
  readonly at: number;
  readonly rank: number;
}

/**
 * Jobs that compete for the same slots. The first job has used the least slot time in relation to its priority, so every job gets its
 * share.
 *
 * The method is start-time fair queueing (Goyal, Vin and Cheng, 1996). The virtual time is the value `used` of the job that received the
 * last slot. A new job starts with this value instead of 0. Otherwise, it would get all slots until it has used as much slot time as the
 * older jobs.
 */
export class FairQueue<T> {
  readonly #queue = new RankedQueue<T>();
  readonly #shares = new Map<T, Share>();
  #virtualMs = 0;
  /** Sum of the priorities of all jobs that run or wait. */
  #priorities = 0;

  get size(): number {
    return this.#shares.size;
  }
  get virtualMs(): number {
    return this.#virtualMs;
  }

  /** Returns whether the job waits for a slot. */
  has(job: T): boolean {
    return this.#queue.has(job);
  }

  /** Returns the job that gets the next slot, with its rank. */
  peek(now: number): { readonly job: T; readonly rank: number; readonly order: number } | undefined {
    for (;;) {
      const job = this.#queue.peek();
      const share = job === undefined ? undefined : this.#shares.get(job);
      if (job === undefined || share === undefined) return undefined;
      // Time can increase a rank, but never decrease it. So if the job is still first after its rank was updated, it precedes all other
      // jobs.
      const { rank, order } = this.set(job, share, now);
      if (this.#queue.peek() === job) return { job, rank, order };
    }
  }

  /** Adds or updates a job. */
  set(job: T, { priority, running, isWaiting, order }: Demand, now: number): Share {
    const before = this.#shares.get(job);
    let used = before === undefined ? this.#virtualMs : measureUse(before, now);
    // A job gets no additional slots for the time in which it had nothing to run.
    if (isWaiting && before?.isWaiting === false) used = Math.max(used, this.#virtualMs);
    used = Math.min(used, this.#virtualMs + aheadMaxMs / priority);
    const rank = used + (running * runningMs + nextMs) / priority;
    const share = { priority, running, isWaiting, order, used, at: now, rank };
    this.#priorities += countPriority(share) - countPriority(before);
    this.#shares.set(job, share);
    if (isWaiting) this.#queue.set(job, rank, order);
    else this.#queue.delete(job);
    return share;
  }

  /** Records that the job receives a slot. Call it before `running` includes the new attempt. */
  serve(job: T): void {
    this.#virtualMs = Math.max(this.#virtualMs, this.#shares.get(job)?.used ?? 0);
  }

  /**
   * Removes an ended job, and increases the virtual time by a share of the slot time that the job used. Otherwise, the virtual time would
   * not change while short jobs keep arriving. Then every new short job would precede a waiting job with a low priority.
   */
  delete(job: T, now: number): void {
    const share = this.#shares.get(job);
    if (share === undefined) return;
    const ahead = Math.min(measureUse(share, now) - this.#virtualMs, aheadMaxMs / share.priority);
    if (ahead > 0 && this.#priorities > 0) this.#virtualMs += (ahead * countPriority(share)) / this.#priorities;
    this.#priorities -= countPriority(share);
    this.#shares.delete(job);
    this.#queue.delete(job);
  }
}

const measureUse = ({ used, running, at, priority }: Share, now: number): number =>
  used + (running * (now - at)) / priority;

const countPriority = (share: Share | undefined): number =>
  share !== undefined && (share.running > 0 || share.isWaiting) ? share.priority : 0;
