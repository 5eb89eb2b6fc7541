import { RankedQueue } from './ranked-queue.js';
import { type TenantDemand, TenantQueue } from './tenant-queue.js';

/**
 * If the jobs of a group waited for an unavailable node, they can claim at most this slot time when the node returns (ms). Without this
 * limit, they would get all slots of the node for hours.
 */
const behindMaxMs = 10_000;

interface Group<T extends string> {
  readonly jobs: TenantQueue<T>;
  /** Difference between the level of the group and the virtual time of its queue (ms). {@link GroupedQueue} explains levels. */
  lead: number;
}

/**
 * The jobs that wait for a slot. Jobs that can use the same nodes form a group with its own virtual time. So jobs that wait for particular
 * nodes do not change the shares of other jobs. If no node has room for the first job of a group, the other jobs of the group need no
 * check.
 *
 * Groups are compared by their level: the virtual time of the group plus `lead`. Each node stores the level of the group that received its
 * last slot.
 */
export class GroupedQueue<T extends string> {
  readonly #groups = new Map<string, Group<T>>();
  readonly #keys = new Map<T, string>();
  /** The groups with a waiting job, in the order of their first jobs. */
  readonly #order = new RankedQueue<string>();
  readonly #skipped = new Set<string>();

  get isEmpty(): boolean {
    return this.#order.size === 0;
  }

  /** Returns whether the job waits for a slot. */
  has(job: T): boolean {
    return this.#groups.get(this.#keys.get(job) ?? '')?.jobs.has(job) === true;
  }

  /** Returns the job that gets the next slot. Ignores skipped groups. */
  peek(now: number): T | undefined {
    for (;;) {
      const key = this.#order.peek();
      if (key === undefined) return undefined;
      const first = this.#sort(key, now);
      if (this.#order.peek() === key) return first;
    }
  }

  /** Adds or updates a job. If this creates a group, `findLevel` returns the initial level of the group (see {@link GroupedQueue}). */
  set(job: T, key: string, demand: TenantDemand, now: number, findLevel: () => number): void {
    if (this.#keys.get(job) !== key) {
      this.delete(job, now);
      this.#keys.set(job, key);
    }
    let group = this.#groups.get(key);
    if (group === undefined) this.#groups.set(key, (group = { jobs: new TenantQueue(), lead: findLevel() }));
    group.jobs.set(job, demand, now);
    this.#sort(key, now);
  }

  /**
   * Records that the job receives a slot of a node. `level` is the level of the node before this, see {@link GroupedQueue}. Returns the new
   * level of the node.
   */
  serve(job: T, priority: number, level: number): number {
    const group = this.#groups.get(this.#keys.get(job) ?? '');
    if (group === undefined) return level;
    group.jobs.serve(job);
    group.lead = Math.max(group.lead, level - behindMaxMs / priority - group.jobs.virtualMs);
    return Math.max(level, group.lead + group.jobs.virtualMs);
  }

  /** Ignores the job and all other jobs of its group until the next call of {@link endSkips}. */
  skip(job: T): void {
    const key = this.#keys.get(job);
    if (key === undefined) return;
    this.#skipped.add(key);
    this.#order.delete(key);
  }

  endSkips(now: number): void {
    const skipped = [...this.#skipped];
    this.#skipped.clear();
    for (const key of skipped) this.#sort(key, now);
  }

  /** Removes an ended job. */
  delete(job: T, now: number): void {
    const key = this.#keys.get(job);
    const group = key === undefined ? undefined : this.#groups.get(key);
    if (key === undefined || group === undefined) return;
    this.#keys.delete(job);
    group.jobs.delete(job, now);
    if (group.jobs.isEmpty) this.#groups.delete(key);
    this.#sort(key, now);
  }

  /** Updates the position of the group. Returns its first job. */
  #sort(key: string, now: number): T | undefined {
    const group = this.#groups.get(key);
    const first = group?.jobs.peek(now);
    if (group === undefined || first === undefined || this.#skipped.has(key)) this.#order.delete(key);
    else this.#order.set(key, group.lead + first.rank, first.order);
    return first?.job;
  }
}
