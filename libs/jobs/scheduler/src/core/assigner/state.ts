import type { JobCounts, JobRecord } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { AssignerConfig } from './config.js';
import type { MetricEvent } from './metric-events.js';
import { GroupedQueue } from './queues/grouped-queue.js';
import { PoolQueue } from './queues/pool-queue.js';
import { DirtyJobs } from './tracker/dirty-jobs.js';
import { EarlierTimes } from './tracker/earlier-times.js';
import { FailureDetector } from './tracker/failure-detector.js';
import { NodeRequests, NodeTable } from './tracker/node-table.js';
import { PlanOutbox } from './tracker/outbox.js';
import { StopConfirmations } from './tracker/stops.js';
import { JobTable, type TrackedJob } from './tracker/tracked-job.js';
import type { ItemProgress, LiveAttempt } from './tracker/tracked-node.js';

/** Creates a job with its extension, if it needs one. `before` is the version of the job that the new one replaces. */
export type JobFactory = (
  state: AssignerState,
  record: JobRecord,
  counts: JobCounts,
  before?: TrackedJob,
) => TrackedJob;

/** What the leader knows. Each concern has its state and its transitions in ./tracker, as in the package `tracker` of etcd's raft. */
export class AssignerState {
  readonly nodes = new NodeTable();
  readonly detector: FailureDetector;
  readonly nodeRequests = new NodeRequests();
  readonly jobs = new JobTable();
  readonly dirtyJobs = new DirtyJobs();
  /** Jobs with a part that a node could run now, in the order in which they get slots. */
  readonly ready = new GroupedQueue<JobId>();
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
    readonly createJob: JobFactory,
    now: number,
  ) {
    this.detector = new FailureDetector(config.lostMs, now);
  }
}
