import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import {
  type Report,
  type Timeline,
  type RequestOf,
  clusterActivity,
  readTimeline,
  timelineLimits,
  type api,
} from '@das/contracts';
import { type Clock, type JobId, type NodeId, deleteOldest } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import type { StoredTimeline } from '@das/store-core';
import { StoreClient } from '@das/store-client';
import { HeartbeatsService, type RunningAttempts } from '../../shared/heartbeats.service.js';
import { listRunningItems } from '../../jobs/running-items.js';
import type { ReportTimeline } from './report-notes.js';
import { createReport } from './report.js';
import { type RecentAttempts, addRunning } from './running-spans.js';
import { JobEndWatch } from '../job-end-watch.js';
import { type ToAgeMax, convertOnce, getOrCreate, shareResult } from '../../shared/shared-result.js';

/**
 * Timeouts for reading a timeline. Reading 1,000,000 parts takes about two seconds if the machine is otherwise idle. An earlier second try
 * would make the database read all parts twice at the same time.
 */
const readOptions = { timeoutMs: 20_000, tryMs: 10_000 };
const activityMs = 1_000;
/** Time for which the running attempts are cached for all open pages (ms). */
const runningMs = 500;
/** Minimum time for which a stored timeline is cached for all open pages (ms). The next live event contains the attempts that it lacks. */
const storedMsMin = 4_000;
/** A live event contains the attempts that ended since the previous read, and up to this long before it (ms). */
const repeatedMs = storedMsMin + 2_000;
/**
 * If reading a large timeline takes 1 s, the timeline is cached for this number of seconds. So watching a job needs at most 5 % of one
 * processor.
 */
const restFactor = 20;
/** Maximum time for which all pages get the error of a failed read (ms). After that, the next request reads the timeline again. */
const failedMsMax = 60_000;
const toStoredAgeMax: ToAgeMax<ReadTimeline> = (loadMs, timeline) => {
  if (timeline !== undefined && timeline.bins === undefined) return storedMsMin;
  return Math.max(storedMsMin, Math.min(restFactor * loadMs, timeline === undefined ? failedMsMax : Infinity));
};
/** Shortest time for which recent attempts are cached (ms). It is shorter than the interval of the live events. */
const recentMsMin = 900;
/** Longest time for which recent attempts are cached (ms). */
const recentMsMax = 5_000;
const toRecentAgeMax: ToAgeMax = (loadMs) => Math.min(recentMsMax, Math.max(recentMsMin, restFactor * loadMs));
const readsMax = 100;
const toSharedReport = convertOnce(createReport);

/** A timeline from the store, and the time at which it arrived (monotonic, ms). */
type ReadTimeline = StoredTimeline & { readonly readAt: number };

type Period = Omit<RequestOf<typeof api.getTimeline>, 'job'>;

/** The timelines and reports of jobs. The store has the ended attempts, and heartbeats contain the running ones. */
@Injectable()
export class TimelinesService implements OnApplicationShutdown {
  readonly #reads = new LRUCache<string, () => Promise<ReportTimeline>>({ max: readsMax });
  readonly #recent = new LRUCache<string, () => Promise<RecentAttempts | undefined>>({ max: readsMax });
  /** Jobs whose timelines have bins. */
  readonly #large = new Set<JobId>();
  readonly #endWatch: JobEndWatch;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly heartbeats: HeartbeatsService,
  ) {
    this.#endWatch = new JobEndWatch(bus, clock, (job) => this.#forgetTimelines(job));
  }

  /** Discards the cached timelines of a job that has ended, because they lack its last attempts. Without `job`, discards all. */
  #forgetTimelines(job: JobId | undefined): void {
    for (const key of [...this.#reads.keys()])
      if (job === undefined || key.startsWith(`${job} `)) this.#reads.delete(key);
  }

  onApplicationShutdown(): void {
    this.#endWatch.stop();
  }

  /** @throws Fault JOB_NOT_FOUND. */
  async read(word: string, period: Period = {}): Promise<Timeline> {
    const job = await this.store.resolve(word);
    const [{ use: _, oldest: __, ...timeline }, marks] = await Promise.all([
      this.readAttempts(job, period),
      this.#readMarks(),
    ]);
    // While the job runs, there is no upper limit: the times of the changes come from the clocks of the nodes, which can be ahead of the
    // clock of the database.
    const { startedAt, endedAt = Infinity, away } = timeline;
    const near = marks.filter(({ at }) => at >= startedAt && at <= endedAt);
    return { ...timeline, marks: (near.length > 0 ? near : toMarks(away)).slice(-timelineLimits.marksMax) };
  }

  /** @throws Fault JOB_NOT_FOUND. */
  async readReport(word: string): Promise<Report> {
    return toSharedReport(await this.readAttempts(await this.store.resolve(word)));
  }

  /**
   * Returns the attempts of a job, without marks for events such as lost nodes. All pages that show the job share the result, so the cost
   * does not grow with the number of pages.
   * @throws Fault JOB_NOT_FOUND.
   */
  readAttempts(job: JobId, { from, to, nodes }: Period = {}): Promise<ReportTimeline> {
    this.#endWatch.renew();
    const key = `${job} ${from} ${to} ${nodes?.join()}`;
    return getOrCreate(this.#reads, key, () => this.#shareAttempts(job, { from, to, nodes }))();
  }

  #shareAttempts(job: JobId, period: Period): () => Promise<ReportTimeline> {
    const readStored = shareResult(this.clock, toStoredAgeMax, () => this.#readStored(job, period));
    let runningNodes: number | undefined;
    const readWide = shareResult(this.clock, toStoredAgeMax, () => this.#readStored(job, { ...period, runningNodes }));
    const readAll = async (): Promise<ReportTimeline> => {
      const stored = await readStored();
      const known = await this.#readRunning(job, stored, period.nodes);
      runningNodes = known.loads?.length;
      // Until its first parts have ended, the store does not know that a job runs on many slots.
      const isTooNarrow = runningNodes !== undefined && stored.widths === undefined;
      return this.#addRunning(job, isTooNarrow ? await readWide() : stored, known);
    };
    return shareResult(this.clock, () => runningMs, readAll);
  }

  /**
   * Returns the attempts that are running or ended recently. All pages that show the job share the result. Returns undefined if the
   * timeline of the job contains bins, because the job has many attempts. The page cannot add attempts to bins, and finding the recent
   * attempts would be slow.
   */
  readRecent(job: JobId): Promise<RecentAttempts | undefined> {
    return getOrCreate(this.#recent, job, () => this.#shareRecent(job))();
  }

  #shareRecent(job: JobId): () => Promise<RecentAttempts | undefined> {
    let readAt: number | undefined;
    return shareResult(this.clock, toRecentAgeMax, async () => {
      if (this.#large.has(job)) return undefined;
      const at = this.clock.monotonic();
      const recentMs = repeatedMs + at - (readAt ?? at);
      const stored = await this.#readStored(job, { recentMs });
      const known = await this.#readRunning(job, stored);
      if (known.loads !== undefined) return undefined;
      const { now, endedAt, slots, spans } = this.#addRunning(job, stored, known);
      readAt = at;
      // The announcement of the end can be lost.
      if (endedAt !== undefined) this.#forgetTimelines(job);
      return { since: now - recentMs, event: { now, slots, spans } };
    });
  }

  async #readStored(
    job: JobId,
    which: Omit<RequestOf<typeof readTimeline>, 'job' | 'attemptsMax'>,
  ): Promise<ReadTimeline> {
    const { attemptsMax } = timelineLimits;
    const { body } = await this.bus.request(readTimeline, { job, ...which, attemptsMax }, readOptions);
    if (body.bins !== undefined) this.#large.add(job);
    deleteOldest(this.#large, readsMax);
    return { ...body, readAt: this.clock.monotonic() };
  }

  async #readRunning(job: JobId, { endedAt }: ReadTimeline, nodes?: NodeId[]): Promise<RunningAttempts> {
    if (endedAt !== undefined) return { nodes: [], omitted: 0 };
    return this.heartbeats.readOrOmit({ job, nodes, loadsAbove: timelineLimits.lanesMax });
  }

  #addRunning(job: JobId, { readAt, ...stored }: ReadTimeline, known: RunningAttempts): ReportTimeline {
    const now = Math.round(stored.now + this.clock.monotonic() - readAt);
    return { ...addRunning({ ...stored, now }, job, known), oldest: listRunningItems(job, known.nodes)[0] };
  }

  /** Returns recent changes in the cluster, such as the loss of a node. Returns an empty list if no telemetry service replies. */
  async #readMarks(): Promise<Timeline['marks']> {
    const reply = await this.bus.request(clusterActivity, {}, { timeoutMs: activityMs }).catch(() => undefined);
    const changes = reply?.body.changes ?? [];
    return changes.map(({ at, kind, what }) => ({ at, kind, text: what })).sort((a, b) => a.at - b.at);
  }
}

/**
 * Returns the marks for nodes that were lost during the job. They are created from the data of the job, because the telemetry service
 * deletes old changes.
 */
const toMarks = (away: Timeline['away']): Timeline['marks'] =>
  away.flatMap(({ node, from, to }) => [
    { at: from, kind: 'bad', text: `${node} lost` },
    ...(to === undefined ? [] : [{ at: to, kind: 'good' as const, text: `${node} back` }]),
  ]);
