import {
  type JobRecord,
  type QuotaState,
  calculateStartGapMs,
  getOwner,
  inheritedAt,
  joinsQuota,
  listQuotas,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import { RankedQueue } from '../queues/ranked-queue.js';

/**
 * The leader can be this late for a start without wasting it, and lets an item wait this long for its start time on a node (ms). The store
 * gives out the exact times.
 */
const slackMs = 100;

/** A limit that jobs share (ADR 35). Its times use the monotonic clock. */
export class TrackedQuota {
  rate: string | undefined;
  gapMs = 0;
  concurrency = Number.POSITIVE_INFINITY;
  /** The creation of the job that has set these values (clock of the store). */
  setAt = Number.NEGATIVE_INFINITY;
  nextStartAt = Number.NEGATIVE_INFINITY;
  pausedUntil = Number.NEGATIVE_INFINITY;
  /** Number of items that the live attempts may run at once. */
  running = 0;
  jobs = 0;
  /** The jobs that wait for the quota, by their tenants, in the order of their turns. A job without a tenant has a turn of its own. */
  readonly waiting = new Map<string, Set<JobId>>();

  constructor(
    readonly name: string,
    readonly key: string,
  ) {}

  setValues({ rate, concurrency = Infinity }: Pick<QuotaState, 'rate' | 'concurrency'>, setAt: number): void {
    if (setAt < this.setAt) return;
    const gapMs = rate === this.rate ? this.gapMs : calculateStartGapMs(rate);
    this.nextStartAt += gapMs - this.gapMs;
    Object.assign(this, { rate, gapMs, concurrency, setAt });
  }

  /** Learns of the pauses and the starts that this leader has not seen. */
  takeStored(stored: QuotaState, now: number): void {
    this.setValues(stored, stored.setAt);
    if (stored.pausedMs > 0) this.pausedUntil = Math.max(this.pausedUntil, now + stored.pausedMs);
    // The record of a new job has the quota as it was before that job has set its rate.
    const nextStartInMs = stored.nextStartInMs - calculateStartGapMs(stored.rate) + this.gapMs;
    if (this.gapMs > 0 && nextStartInMs > slackMs)
      this.nextStartAt = Math.max(this.nextStartAt, now + nextStartInMs - slackMs);
  }

  /** Counts starts against the rate. An idle quota saves up none. */
  addStarts(count: number, now: number): void {
    if (this.gapMs === 0) return;
    this.nextStartAt = (now - this.nextStartAt > slackMs ? now : this.nextStartAt) + count * this.gapMs;
  }
}

/** The quotas of the unfinished jobs. Only a quota that can admit an item is looked at, so the cost of a plan does not grow with the others. */
export class QuotaTable {
  readonly #all = new Map<string, TrackedQuota>();
  /** The quotas for which jobs wait, until the time at which they admit an item. */
  readonly #closed = new RankedQueue<TrackedQuota>();
  readonly #open = new Set<TrackedQuota>();
  readonly #waits = new Map<JobId, { readonly quota: TrackedQuota; readonly turn: string }>();
  /** A new leader knows the running items only when it has loaded all jobs that have started. */
  #knowsAll = false;

  get nextOpeningAt(): number {
    return this.#closed.leastRank;
  }

  values(): Iterable<TrackedQuota> {
    return this.#all.values();
  }

  /** Returns the quotas of a job. Each call needs a call of {@link leave}. */
  join({ spec, createdAt }: JobRecord): TrackedQuota[] {
    return listQuotas(spec.options).map((given) => {
      const name = `${getOwner(spec)} ${given.key}`;
      const quota = this.#all.get(name) ?? new TrackedQuota(name, given.key);
      this.#all.set(name, quota);
      quota.jobs += 1;
      quota.setValues(given, joinsQuota(spec, given) ? inheritedAt : createdAt);
      return quota;
    });
  }

  /** The store keeps the times of a quota without jobs, and names them with the next job. */
  leave(quotas: readonly TrackedQuota[]): void {
    for (const quota of quotas) if ((quota.jobs -= 1) === 0) this.#all.delete(quota.name);
  }

  setStartedLoaded(): void {
    if (this.#knowsAll) return;
    this.#knowsAll = true;
    for (const quota of this.#all.values()) this.review(quota);
  }

  /** Returns the time at which the quota admits an item. It is Infinity while an item must end first. */
  findOpening({ running, concurrency, nextStartAt, pausedUntil }: TrackedQuota): number {
    const isFull = running >= concurrency || (!this.#knowsAll && concurrency < Infinity);
    return isFull ? Number.POSITIVE_INFINITY : Math.max(nextStartAt, pausedUntil);
  }

  /** Must be called after each change of a quota. */
  review(quota: TrackedQuota): void {
    this.#open.delete(quota);
    if (quota.waiting.size === 0) this.#closed.delete(quota);
    else this.#closed.set(quota, this.findOpening(quota), 0);
  }

  /** Returns the quotas that admit an item, and for which a job waits. */
  listOpen(now: number): TrackedQuota[] {
    for (let quota = this.#closed.peek(); quota && this.nextOpeningAt <= now; quota = this.#closed.peek()) {
      this.#closed.delete(quota);
      this.#open.add(quota);
    }
    return [...this.#open];
  }

  /** Lets a job wait for a quota, or ends its wait. A job that waits for this quota already keeps its turn. */
  setWait(job: JobId, quota: TrackedQuota | undefined, turn: string = job): void {
    const before = this.#waits.get(job);
    if (before?.quota === quota) return;
    if (before !== undefined) {
      const jobs = before.quota.waiting.get(before.turn)!;
      jobs.delete(job);
      if (jobs.size === 0) before.quota.waiting.delete(before.turn);
      this.#waits.delete(job);
      this.review(before.quota);
    }
    if (quota === undefined) return;
    quota.waiting.set(turn, (quota.waiting.get(turn) ?? new Set<JobId>()).add(job));
    this.#waits.set(job, { quota, turn });
    this.review(quota);
  }

  /** Ends the wait of the job whose turn it is, if the quota admits an item. The other jobs of its tenant go to the end. */
  takeNext(quota: TrackedQuota, now: number): JobId | undefined {
    const [first] = quota.waiting;
    if (first === undefined || this.findOpening(quota) > now) return undefined;
    const [turn, jobs] = first;
    const [job] = jobs;
    quota.waiting.delete(turn);
    quota.waiting.set(turn, jobs);
    this.setWait(job!, undefined);
    return job;
  }
}
