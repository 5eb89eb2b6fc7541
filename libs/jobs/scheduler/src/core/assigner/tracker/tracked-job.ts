import type { JobCounts, JobRecord } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { JobExtension } from '../extension.js';
import { JobFits } from './job-fits.js';
import { PendingParts } from '../queues/pending-parts.js';
import { ItemTimes } from './item-times.js';
import { JobAttempts } from './job-attempts.js';
import { JobInput } from './job-input.js';
import { JobParts, type TrackedPart } from './job-parts.js';
import { JobProgress } from './job-progress.js';
import { JobReads } from './job-reads.js';
import { JobResults } from './job-results.js';
import type { QuotaTable, TrackedQuota } from './quota-table.js';
import { JobStop } from './stops.js';
import { StoreErrors } from './store-errors.js';
import { Table } from './table.js';

/** A job with its open parts. A reload replaces this object. */
export class TrackedJob {
  /** Position among the jobs of this leader, the oldest first. */
  order = 0;
  /** Time at which the job fails if it has not ended. Infinity if it has no deadline. */
  deadline = Number.POSITIVE_INFINITY;
  /** The start time of a delayed job. */
  startAt = Number.NEGATIVE_INFINITY;
  /** End of the pause for which an item has asked. A job with a quota pauses that instead. */
  pausedUntil = Number.NEGATIVE_INFINITY;
  quotas: readonly TrackedQuota[] = [];
  /** End of the wait of a retry that needs more slots. */
  wideUntil: number | undefined;
  /** Number of workers for each slot that the `concurrency` of the job needs, at least 1. */
  crowding = 1;
  /** A request to change the state of the job is in progress. Until its reply, the job gets no attempt and no other such request. */
  advancing = false;
  /** A sandboxed job has none. */
  extension: JobExtension | undefined;

  readonly input = new JobInput();
  readonly parts = new JobParts();
  /** Open parts without a live attempt. */
  readonly pending = new PendingParts<TrackedPart>();
  readonly attempts = new JobAttempts();
  readonly results: JobResults;
  readonly progress = new JobProgress();
  readonly reads = new JobReads();

  // These survive a reload, because the store knows them only in part or not at all.
  readonly times: ItemTimes;
  readonly fits: JobFits;
  readonly stop: JobStop;
  readonly storeErrors: StoreErrors;

  /** `before` is the version of the job that this one replaces. */
  constructor(
    public record: JobRecord,
    counts: JobCounts,
    before?: TrackedJob,
  ) {
    this.results = new JobResults(counts);
    this.times = before?.times ?? new ItemTimes();
    this.fits = before?.fits ?? new JobFits();
    this.stop = before?.stop ?? new JobStop();
    this.storeErrors = before?.storeErrors ?? new StoreErrors();
  }
}

/** The unfinished jobs. */
export class JobTable extends Table<JobId, TrackedJob> {
  /** The jobs that an item of another job has submitted. */
  readonly nested = new Map<JobId, TrackedJob>();
  /** The jobs that the backlog does not hold. Regular work visits only these. */
  readonly active = new Map<JobId, TrackedJob>();
  /** All unfinished jobs are loaded. */
  allLoaded = false;
  /** The jobs that were left out before that, because an earlier job of their line was unknown. */
  readonly postponed = new Set<JobId>();
  #added = 0;

  constructor(private readonly quotas: QuotaTable) {
    super();
  }

  /** Adds a job. If the job is already known, replaces it and keeps its position in the order of jobs. */
  add(job: TrackedJob): void {
    const { job: id, options } = job.record.spec;
    const before = this.get(id);
    job.order = before?.order ?? this.#added++;
    job.quotas = before?.quotas ?? this.quotas.join(job.record);
    this.postponed.delete(id);
    this.rows.set(id, job);
    this.active.set(id, job);
    if (options.origin?.parent !== undefined) this.nested.set(id, job);
  }

  remove(id: JobId): void {
    this.quotas.setWait(id, undefined);
    this.quotas.leave(this.get(id)?.quotas ?? []);
    this.nested.delete(id);
    this.active.delete(id);
    this.rows.delete(id);
  }
}
