import {
  type BusyGroup,
  type RunningDetail,
  type Waiting,
  formatRunningItem,
  setAsideLimits,
  waitingJobsMax,
} from '@das/contracts';
import { type EpochMs, type JobId, formatDuration } from '@das/kernel';
import type { Problem } from './alert-registry.js';

/** The reasons that a user has asked for. */
const requestedCodes = new Set<Waiting['code']>(['delay', 'rate', 'quota', 'concurrency', 'paused', 'retry']);
/** Maximum number of items that one alert names. */
const namedItemsMax = 5;

/** The newest reasons for which jobs wait, as the leader has announced them. */
export class WaitingReasons {
  #reasons: ReadonlyMap<JobId, Waiting> = new Map();
  /** Since when there has always been a job that wants a slot and has none, on the monotonic clock (ms). */
  #starvedSince: number | undefined;

  record(jobs: readonly { readonly job: JobId; readonly waiting: Waiting }[], now: number): void {
    this.#reasons = new Map(jobs.map(({ job, waiting }) => [job, waiting]));
    const isStarved = jobs.some(({ waiting }) => waiting.code === 'slots' && waiting.used === 0);
    this.#starvedSince = isStarved ? (this.#starvedSince ?? now) : undefined;
  }

  /**
   * Returns whether a job waits as its options ask. A full quota is no such reason while an item runs for long, because that item may hang.
   * The leader lists only the first jobs of a long queue, which stand for the others.
   */
  isRequested(job: JobId, hasLongItem: boolean): boolean {
    const waiting = this.#reasons.get(job);
    if (waiting === undefined) return this.#reasons.size === waitingJobsMax && this.#areAllRequested(hasLongItem);
    return isRequested(waiting, hasLongItem);
  }

  #areAllRequested(hasLongItem: boolean): boolean {
    return this.#reasons.values().every((waiting) => isRequested(waiting, hasLongItem));
  }

  /** Returns a problem if jobs have got no slot for `waitMsMax`, and all running items are at least as old. `items` has the oldest first. */
  findBlockingItems(items: readonly RunningDetail[], waitMsMax: number, now: number): Problem[] {
    const newest = items.at(-1);
    if (newest === undefined || newest.ms < waitMsMax || now - (this.#starvedSince ?? now) < waitMsMax) return [];
    const named = items
      .slice(0, namedItemsMax)
      .map((one) => `${formatRunningItem(one)} of job ${one.job} on ${one.node}`);
    const more = items.length > named.length ? `, and ${items.length - named.length} more` : '';
    const text = `other jobs get no slot, because these have run for more than ${formatDuration(waitMsMax)}: ${named.join(', ')}${more}; \`das job ${items[0]!.job}\` shows the items`;
    return [{ code: 'ITEMS_BLOCK', text }];
  }
}

const isRequested = ({ code, isFull = false }: Waiting, hasLongItem: boolean): boolean =>
  requestedCodes.has(code) && !(isFull && hasLongItem);

/** Finds the consumer groups whose next job stays the same, although a replica holds their lease. */
export class GroupWatch {
  #since: ReadonlyMap<string, EpochMs> = new Map();

  /** `alerted` are the jobs with an active alert, which another node may have begun. */
  update(busy: readonly BusyGroup[], alerted: ReadonlySet<unknown>, waitMsMax: number, now: EpochMs): Problem[] {
    const before = this.#since;
    this.#since = new Map(busy.map((one) => [toKey(one), before.get(toKey(one)) ?? now]));
    const hung = busy.filter((one) => alerted.has(one.job) || now - this.#since.get(toKey(one))! >= waitMsMax);
    return hung.slice(0, setAsideLimits.alertedGroupsMax).map(({ owner, group, job }) => ({
      code: 'HANDLER_HANGS',
      job,
      text: `the consumer group ${group} of ${owner} has finished no job for more than ${formatDuration(waitMsMax)}, so job ${job} and all later ones wait; the log of its application names the handler`,
    }));
  }
}

const toKey = ({ owner, group, job }: BusyGroup): string => `${owner} ${group} ${job}`;
