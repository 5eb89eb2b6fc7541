import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import {
  type Alert,
  type Change,
  type ClusterEvent,
  Fault,
  type JobRows,
  type JobsEvent,
  type JobsSummary,
  type LiveJob,
  type NodeView,
  type RequestOf,
  type StoredRow,
  type Survival,
  clusterActivity,
  getJob,
  listJobRows,
  rowLimits,
  summarizeJobs,
  isAvailable,
} from '@das/contracts';
import type { Clock, JobId } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import type { EventLog, ServiceBus } from '@das/messaging';
import { BUS, CLOCK, EVENT_LOG } from '@das/platform';
import { toShownCounts } from '@das/store-core';
import { ClusterService, type LeaderView } from '../../cluster/cluster.service.js';
import { JobEndWatch } from '../job-end-watch.js';
import { WaitingReasonsService } from '../../jobs/waiting-reasons.service.js';
import { toJobChanges } from './job-changes.js';
import { JobEstimates } from './job-estimates.js';
import { toRow } from './job-row.js';
import { selectWatched } from './watched-nodes.js';
import { ProgressRates } from './progress-rates.js';
import { type ToAgeMax, getOrCreate, shareResult } from '../../shared/shared-result.js';

/** Time for which a result is cached for all open pages (ms). It is shorter than the interval of their updates, so each update has new data. */
const sharedMs = 900;
/** Maximum time for which the progress of jobs is cached (ms). */
const progressMsMax = 3_000;
/**
 * If reading the progress of jobs takes 10 ms, it is cached for this number of periods of 10 ms, within the limits above. On a busy machine,
 * reading takes longer. So the pages are updated less often there, and the scripts get more CPU time.
 */
const restFactor = 100;
const toProgressAgeMax: ToAgeMax = (loadMs) => Math.min(progressMsMax, Math.max(sharedMs, restFactor * loadMs));
/** Time for which the totals of all jobs are cached for all open pages (ms). It is long, because counting reads the whole table. */
const summaryMs = 10_000;
/** Time for which the totals of all jobs are cached while no job ends (ms). */
const quietSummaryMs = 60_000;
/** Time for which the list of ended jobs is cached while no job ends (ms). */
const quietRowsMs = 20_000;
/** Timeout for the store. If it is exceeded, the page shows that the database does not respond. */
const storeMs = 3_000;
/**
 * A job counts as running for this time after its last attempt was seen (ms). Otherwise the job would seem to wait during a short gap
 * between two parts.
 */
const runningMs = 5_000;
const openRowsMax = 40;
const endedRowsMax = 50;
/** Maximum number of changes of jobs. All changes of the cluster are kept, so that many short jobs do not hide a lost node. */
const jobChangesMax = 50;
/** Maximum number of jobs whose progress is cached. All pages that show the same job share the cached progress. */
const jobReadsMax = 200;

/** The state of the cluster, without the current time. */
export type ClusterState = Omit<ClusterEvent, 'now'>;

interface Slots {
  readonly nodes: readonly NodeView[];
  readonly leader: LeaderView | undefined;
  /** Number of slots that each running job uses. */
  readonly jobs: ReadonlyMap<string, number>;
  readonly all: number;
  readonly busy: number;
}

/** The state that open web pages show. It is read only while a page needs it, and at most once per second. */
@Injectable()
export class LiveStateService implements OnApplicationShutdown {
  readonly #rates = new ProgressRates();
  readonly #estimates: JobEstimates;
  readonly #seen = new Map<string, { readonly slots: number; readonly at: number }>();
  readonly #jobReads = new LRUCache<string, () => Promise<LiveJob>>({ max: jobReadsMax });
  readonly #getSlots: () => Promise<Slots>;
  readonly #getJobs: () => Promise<{ event: JobsEvent; changes: Change[] }>;
  readonly #getEndedRows: () => Promise<readonly StoredRow[]>;
  /** True if every slot of the cluster was busy when a page last needed the nodes. */
  isFull = false;
  /** The jobs that were open when the lists were last read. */
  #openJobs: readonly JobId[] = [];
  /** Changes whenever a job has ended. */
  #ends = 0;
  readonly #endWatch: JobEndWatch;
  /** The nodes, alerts and totals of the cluster. */
  readonly getCluster: () => Promise<ClusterState>;
  readonly #summaries = new LRUCache<string, () => Promise<JobsSummary>>({ max: jobReadsMax });
  #survival: Survival | undefined;
  readonly #refreshSurvival: () => Promise<unknown>;
  readonly #getActivity: () => Promise<{ changes: Change[]; alerts: Alert[] }>;
  /** The newest changes of nodes and jobs, oldest first. */
  readonly getChanges: () => Promise<Change[]>;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(EVENT_LOG) private readonly events: EventLog,
    private readonly clusterView: ClusterService,
    private readonly reasons: WaitingReasonsService,
  ) {
    const toAgeMax = (): number => sharedMs;
    this.#endWatch = new JobEndWatch(bus, clock, () => (this.#ends += 1));
    this.#estimates = new JobEstimates(clock, events, toAgeMax);
    this.#getSlots = shareResult(clock, toAgeMax, () => this.#readSlots());
    this.#getJobs = shareResult(clock, toProgressAgeMax, () => this.#readJobs());
    this.#getEndedRows = this.#shareUntilEnd(sharedMs, quietRowsMs, () => this.#readEndedRows());
    this.getCluster = shareResult(clock, toAgeMax, () => this.#readCluster());
    this.#getActivity = shareResult(clock, toAgeMax, () => this.#readActivity());
    this.#refreshSurvival = shareResult(
      clock,
      () => summaryMs,
      async () => (this.#survival = await clusterView.readSurvival()),
    );
    this.getChanges = shareResult(clock, toAgeMax, () => this.#readChanges());
  }

  onApplicationShutdown(): void {
    this.#endWatch.stop();
  }

  /** Returns the totals of the stored jobs of one user, or of all users. The field `hours` covers the last 30 days. */
  getSummary(owner?: string): Promise<JobsSummary> {
    const create = () => this.#shareUntilEnd(summaryMs, quietSummaryMs, () => this.#readSummary(owner));
    return getOrCreate(this.#summaries, owner ?? '*', create)();
  }

  /** Shares a result for `forMs`, or for `quietMs` if no job has ended since `load` was called. */
  #shareUntilEnd<T>(forMs: number, quietMs: number, load: () => Promise<T>): () => Promise<T> {
    let known = -1;
    const toAgeMax: ToAgeMax = (_, result) => (known === this.#ends && result !== undefined ? quietMs : forMs);
    const read = shareResult(this.clock, toAgeMax, () => {
      known = this.#ends;
      return load();
    });
    return () => (this.#endWatch.renew(), read());
  }

  async #readCluster(): Promise<ClusterState> {
    // The page does not wait for this, because the reply is slow if the database is unavailable.
    this.#refreshSurvival().catch(() => (this.#survival = undefined));
    const [{ nodes, leader, all, busy }, { alerts }, jobs] = await Promise.all([
      this.#getSlots(),
      this.#getActivity(),
      this.#getJobs().catch(() => undefined),
    ]);
    return {
      ...(leader?.leader === undefined ? {} : { leader: leader.leader, term: leader.term }),
      slots: { all, busy },
      jobs: { running: jobs?.event.counts.running ?? 0, waiting: jobs?.event.counts.waiting ?? 0 },
      ...(jobs === undefined ? { isStoreAway: true } : {}),
      ...selectWatched(nodes),
      alerts,
      ...(this.#survival && { survival: this.#survival }),
    };
  }

  /** Returns the running and waiting jobs, and the jobs that ended last. */
  async getLiveJobs(): Promise<JobsEvent> {
    return (await this.#getJobs()).event;
  }

  /**
   * Returns the progress of one job. All pages that show the job share the result for one second.
   * @throws Fault JOB_NOT_FOUND.
   */
  getLiveJob(id: JobId): Promise<LiveJob> {
    const create = () => shareResult(this.clock, toProgressAgeMax, () => this.#readJob(id));
    return getOrCreate(this.#jobReads, id, create)();
  }

  async #readJob(id: JobId): Promise<LiveJob> {
    const [slots, { event }, { body }, newestLog] = await Promise.all([
      this.#getSlots(),
      this.#getJobs(),
      this.bus.request(getJob, { job: id }, { timeoutMs: storeMs }),
      this.#omitIfLate(this.events.findNewest(id, 'log')),
    ]);
    if (body.job === undefined) throw new Fault('JOB_NOT_FOUND', `job ${id} does not exist`);
    const { spec, state, sealed, items, createdAt, startAt, finishedAt, failure } = body.job;
    const { committed, failed } = toShownCounts(body.counts ?? { committed: 0, failed: 0 }, body.job.rejected);
    const row = {
      job: id,
      name: spec.name,
      paused: spec.paused,
      state,
      sealed,
      items,
      committed,
      failed,
      createdAt,
      startAt,
    };
    const end = { ...(finishedAt === undefined ? {} : { finishedAt }), ...(failure === undefined ? {} : { failure }) };
    return { ...(await this.#toRow({ ...row, ...end }, slots, event.now)), newestLog };
  }

  /** Resolves with undefined if a read of the event log fails or is slow, because a page is useful without it. */
  #omitIfLate<T>(read: Promise<T>): Promise<T | undefined> {
    const late = new Promise<undefined>((resolve) => this.clock.callAfter(sharedMs, () => resolve(undefined)));
    return Promise.race([read.catch(() => undefined), late]);
  }

  async #readChanges(): Promise<Change[]> {
    const [{ changes }, jobs] = await Promise.all([this.#getActivity(), this.#getJobs().catch(() => undefined)]);
    const compareTimes = (one: Change, other: Change): number => one.at - other.at;
    const jobChanges = [...(jobs?.changes ?? [])].sort(compareTimes).slice(-jobChangesMax);
    return [...changes, ...jobChanges].sort(compareTimes);
  }

  /** Returns the page of the job list that a client requests. */
  async listRows(request: Omit<RequestOf<typeof listJobRows>, 'running'>): Promise<JobRows> {
    const slots = await this.#getSlots();
    const { body } = await this.bus.request(
      listJobRows,
      { ...request, running: [...slots.jobs.keys()] as StoredRow['job'][] },
      { timeoutMs: storeMs + rowLimits.searchMsMax },
    );
    const { now, rows, ...position } = body;
    return { ...position, rows: await Promise.all(rows.map((row) => this.#toRow(row, slots, now))) };
  }

  async #toRow(row: StoredRow, { jobs, all, busy }: Slots, now: number) {
    const mayHaveEstimate = row.state === 'running' && row.sealed && jobs.has(row.job);
    return toRow(row, {
      slots: jobs.get(row.job) ?? 0,
      rate: this.#rates.getRate(row.job),
      leftMs: mayHaveEstimate ? await this.#omitIfLate(this.#estimates.getLeftMs(row.job)) : undefined,
      now,
      freeSlots: all - busy,
      ...this.reasons.findForRow(row, now),
    });
  }

  async #readSlots(): Promise<Slots> {
    const { nodes, leader } = await this.clusterView.readNodes();
    const now = this.clock.monotonic();
    const available = nodes.filter(isAvailable);
    const jobs = new Map<string, number>();
    for (const [job, slots] of available.flatMap(({ jobSlots = {} }) => Object.entries<number>(jobSlots)))
      jobs.set(job, (jobs.get(job) ?? 0) + slots);
    for (const [job, slots] of jobs) this.#seen.set(job, { slots, at: now });
    for (const [job, { slots, at }] of this.#seen) {
      if (now - at > runningMs) this.#seen.delete(job);
      else if (!jobs.has(job)) jobs.set(job, slots);
    }
    const sum = (key: 'slots' | 'running'): number => available.reduce((total, node) => total + node[key], 0);
    const all = sum('slots');
    const busy = sum('running');
    this.isFull = all > 0 && busy >= all;
    return { nodes, leader, jobs, all, busy };
  }

  async #readJobs(): Promise<{ event: JobsEvent; changes: Change[] }> {
    const slots = await this.#getSlots();
    const running = [...slots.jobs.keys()] as StoredRow['job'][];
    const { body: open } = await this.#askRows({ groups: ['running', 'waiting'], limit: openRowsMax, running });
    const openJobs = open.rows.map(({ job }) => job);
    const isComplete = open.next === undefined;
    // A job that is no longer open has ended, even if its announcement has not arrived yet. Otherwise it would be in neither list.
    // If there are too many open jobs for the list, only the totals contain their number, so the totals are read again soon.
    if (!isComplete || this.#openJobs.some((job) => !openJobs.includes(job))) this.#ends += 1;
    this.#openJobs = openJobs;
    const [ended, summary] = await Promise.all([this.#getEndedRows(), this.getSummary()]);
    // A job that ended between the two reads is in both lists.
    const stored = [...open.rows.filter((row) => !ended.some(({ job }) => job === row.job)), ...ended];
    this.#rates.record(
      open.rows.map(({ job, committed }) => ({ id: job, done: committed })),
      this.clock.monotonic(),
    );
    const rows = await Promise.all(stored.map((row) => this.#toRow(row, slots, open.now)));
    const count = (state: 'running' | 'waiting'): number => rows.filter((row) => row.state === state).length;
    const counts = isComplete
      ? { ...summary.counts, running: count('running'), waiting: count('waiting') }
      : summary.counts;
    return { event: { now: open.now, counts, rows }, changes: toJobChanges(rows) };
  }

  #askRows(request: RequestOf<typeof listJobRows>) {
    return this.bus.request(listJobRows, request, { timeoutMs: storeMs });
  }

  /** Reads the jobs that ended last, which are not always the newest jobs: a long job can end after many newer ones. */
  async #readEndedRows(): Promise<readonly StoredRow[]> {
    return (await this.#askRows({ groups: [], limit: endedRowsMax, lastEnded: true, running: [] })).body.rows;
  }

  async #readSummary(owner: string | undefined): Promise<JobsSummary> {
    const { body } = await this.bus.request(
      summarizeJobs,
      { hours: rowLimits.hoursMax, owner },
      { timeoutMs: storeMs + rowLimits.searchMsMax },
    );
    const { open, hours, ...ended } = body;
    const { jobs } = await this.#getSlots();
    const running = Math.min(open, jobs.size);
    return { counts: { running, waiting: open - running, ...ended }, hours };
  }

  /** Returns the recent changes and the alerts of the cluster, or empty lists if no telemetry service replies. */
  async #readActivity(): Promise<{ changes: Change[]; alerts: Alert[] }> {
    const reply = await this.bus.request(clusterActivity, {}, { timeoutMs: storeMs }).catch(() => undefined);
    return reply?.body ?? { changes: [], alerts: [] };
  }
}
