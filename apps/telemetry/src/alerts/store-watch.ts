import { type Alert, type AlertCode, type StoredRow, currentTerm, listJobRows, rowLimits } from '@das/contracts';
import { type EpochMs, type JobId, toEpochMs, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import type { ClusterFacts } from '../core/alerts/find-problems.js';

/** Timeout for a reply of the results store (ms). */
const replyMs = 3_000;
/** Maximum number of waiting jobs that are watched. They are taken from the newest ones, which fill one list of the store. */
const watchedMax = 50;

/** Alerts about problems that only the results store knows. */
export const storeCodes: readonly AlertCode[] = ['DATABASE_UNAVAILABLE', 'JOB_WAITS'];

interface WaitingJob {
  readonly name: string;
  /** Number of committed items. Undefined if this node has just started to report for the cluster, and has not read the number yet. */
  readonly committed: number | undefined;
  readonly since: EpochMs;
}

/** Asks the results store whether the database responds, and which jobs wait. */
export class StoreWatch {
  #error: string | undefined;
  #checked: readonly AlertCode[] = [];
  readonly #waiting = new Map<JobId, WaitingJob>();

  constructor(private readonly bus: ServiceBus) {}

  /**
   * Called when this node starts to report alerts for the cluster. Forgets all waiting jobs except those with an active alert. Each of
   * these jobs counts as waiting since the start of its alert.
   */
  restart(alerts: readonly Alert[]): void {
    this.#error = undefined;
    this.#checked = [];
    this.#waiting.clear();
    for (const { job, since } of alerts)
      if (job !== undefined) this.#waiting.set(job, { name: '', committed: undefined, since: toEpochMs(since) });
  }

  /**
   * Codes of the problems that the last check could examine. If the database is unavailable, `JOB_WAITS` is missing, because it is then
   * unknown which jobs wait.
   */
  get checked(): readonly AlertCode[] {
    return this.#checked;
  }

  /**
   * Asks the store whether the database responds, and which jobs wait. `running` are the jobs that use slots. If no slot is free, it is
   * normal that jobs wait, so none of them counts as a problem. Neither does a job for which `isRequested` returns true.
   */
  async check(
    running: readonly JobId[],
    hasFreeSlot: boolean,
    now: EpochMs,
    isRequested: (job: JobId) => boolean,
  ): Promise<void> {
    try {
      await this.bus.request(currentTerm, {}, { timeoutMs: replyMs });
      const request = { groups: ['waiting' as const], running: [...running], limit: rowLimits.rowsMax };
      const list = hasFreeSlot
        ? (await this.bus.request(listJobRows, request, { timeoutMs: replyMs })).body
        : undefined;
      // The leader does not know a job whose start is far away.
      const rows = list?.rows.filter(({ job, startAt = 0 }) => startAt <= list.now && !isRequested(job)) ?? [];
      this.#error = undefined;
      this.#checked = storeCodes;
      this.#watch(rows.slice(0, watchedMax), now);
    } catch (error) {
      this.#error = getErrorMessage(error);
      this.#checked = ['DATABASE_UNAVAILABLE'];
    }
  }

  /** `waitMsMax` is the time after which a waiting job is a problem (ms). */
  getFacts(now: EpochMs, waitMsMax: number): Pick<ClusterFacts, 'storeError' | 'waitingJobs'> {
    const jobs = this.#checked.includes('JOB_WAITS') ? [...this.#waiting] : [];
    const waiting = jobs.map(([id, { name, since }]) => ({ id, name, since }));
    return { storeError: this.#error, waitingJobs: waiting.filter(({ since }) => now - since >= waitMsMax) };
  }

  /**
   * Updates the time since which each job waits. This time starts again whenever an item of the job is committed. An unsealed job does not
   * count as waiting, because its items are still being created. Neither does a job that a user has paused.
   */
  #watch(rows: readonly StoredRow[], now: EpochMs): void {
    const before = new Map(this.#waiting);
    this.#waiting.clear();
    for (const { job, name, committed, sealed, paused } of rows) {
      const { committed: counted = committed, since } = before.get(job) ?? { committed, since: now };
      if (sealed && paused !== true)
        this.#waiting.set(job, { name, committed, since: counted === committed ? since : now });
    }
  }
}
