import { type Failure, type JobCounts, type JobRecord, isSandboxed } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { AssignerConfig } from './config.js';
import type { MetricEvent } from './metric-events.js';
import { Backlog } from './queues/backlog.js';
import { GroupedQueue } from './queues/grouped-queue.js';
import { PoolQueue } from './queues/pool-queue.js';
import { DirtyJobs } from './tracker/dirty-jobs.js';
import { EarlierTimes } from './tracker/earlier-times.js';
import { FailureDetector } from './tracker/failure-detector.js';
import { NodeRequests, NodeTable } from './tracker/node-table.js';
import { PlanOutbox } from './tracker/outbox.js';
import { QuotaTable } from './tracker/quota-table.js';
import { StopConfirmations } from './tracker/stops.js';
import { JobTable, TrackedJob } from './tracker/tracked-job.js';
import type { ItemProgress, LiveAttempt } from './tracker/tracked-node.js';

/** Adds the rules of the jobs that do not run in a sandbox. The class is also the token that the leader injects. */
export abstract class SchedulerExtension {
  /** Creates a job that has a `JobExtension`. `before` is the version of the job that the new one replaces. */
  abstract createJob(state: AssignerState, record: JobRecord, counts: JobCounts, before?: TrackedJob): TrackedJob;
}

const missingExtension: Failure = {
  code: 'NODE_NONE_FITS',
  message: 'the leader runs only sandboxed jobs, because it was started without the extension that this job needs',
  hint: 'Start the control nodes with that extension, or run the job in a sandbox',
};

/** What the leader knows. Each concern has its state and its transitions in ./tracker, as in the package `tracker` of etcd's raft. */
export class AssignerState {
  readonly nodes = new NodeTable();
  readonly detector: FailureDetector;
  readonly nodeRequests = new NodeRequests();
  readonly quotas = new QuotaTable();
  readonly jobs = new JobTable(this.quotas);
  readonly dirtyJobs = new DirtyJobs();
  /** Jobs with a part that a node could run now, in the order in which they get slots. */
  readonly ready = new GroupedQueue<JobId>();
  /** Unstarted jobs that enter `ready` when older jobs of their kind have started. */
  readonly backlog = new Backlog();
  readonly pools = new PoolQueue();
  /** Stragglers and speculative attempts that heartbeats have listed since the last plan. */
  readonly watched = new Map<LiveAttempt, ItemProgress>();
  readonly earlierTimes = new EarlierTimes();
  readonly outbox = new PlanOutbox();
  readonly stopping = new StopConfirmations(this.outbox);
  /** The remaining work of the last event, in pieces. It must be done before the next event or plan. */
  readonly deferred: Array<() => void> = [];
  readonly incidents: MetricEvent[] = [];

  constructor(
    readonly config: AssignerConfig,
    readonly extension: SchedulerExtension | undefined,
    now: number,
  ) {
    this.detector = new FailureDetector(config.lostMs, now);
  }

  /** The time at which a plan is due even if no event arrives. */
  get nextReviewAt(): number {
    return Math.min(this.dirtyJobs.nextReviewAt, this.quotas.nextOpeningAt);
  }

  /** A job that needs a missing extension fails, because the rules of a sandboxed job could run its items twice. */
  createJob(record: JobRecord, counts: JobCounts, before?: TrackedJob): TrackedJob {
    if (isSandboxed(record.spec)) return new TrackedJob(record, counts, before);
    if (this.extension !== undefined) return this.extension.createJob(this, record, counts, before);
    const job = new TrackedJob(record, counts, before);
    job.results.fail(missingExtension);
    return job;
  }
}
