import type {
  AttemptFinished,
  BodyOf,
  ExecutorHeartbeat,
  MembershipMetrics,
  NodeStatus,
  serviceLog,
} from '@das/contracts';
import type { EpochMs, NodeId } from '@das/kernel';
import { Activity, silentMsMax } from './activity.js';
import { RecentEnds } from './alerts/end-counts.js';
import type { ClusterFacts } from './alerts/find-problems.js';
import { WaitingReasons } from './alerts/long-waits.js';
import { Counters, type Sample, metrics } from './metrics.js';
import { MembershipFigures } from './membership-figures.js';
import { LatestHeartbeats } from './latest-heartbeats.js';
import { type AttemptFilter, selectAttempts } from './running-attempts.js';
import { SlotHistory } from './slot-history.js';

/**
 * A heartbeat is late if it arrives more than this time after the previous one (ms). Executors send one per second. After `silentMsMax`,
 * the node counts as unavailable instead.
 */
const lateMs = 2_000;
/** Time over which the finished attempts per second are averaged (ms). */
const finishedMs = 10_000;
/** The leader reports the wanted slots every 5 s. After this time (ms) the metric is omitted, so that no autoscaler follows an old value. */
const wantedAgeMsMax = 15_000;
/** The counters of another node are deleted after it has been silent for this time (ms), because each new replica has a new name. */
const counterAgeMsMax = 3_600_000;

/** The state of one telemetry service: the metrics of its own node and, on a collector, the load of all nodes. */
export class TelemetryView {
  readonly #heartbeats = new LatestHeartbeats();
  readonly #counters = new Counters();
  readonly #membership = new MembershipFigures();
  readonly #finished = new RecentEnds<NodeId>(finishedMs, 1_000);
  readonly #attempts = new RecentEnds<NodeId>(300_000);
  readonly #jobs = new RecentEnds<'all'>(300_000);
  readonly #heartbeatGaps = new RecentEnds<NodeId>(60_000);
  readonly activity = new Activity();
  readonly waiting = new WaitingReasons();
  readonly history = new SlotHistory();
  #term = 0;
  #wanted: { readonly slots: number; readonly at: number } | undefined;
  /** When the last message of a leader arrived. */
  #leaderAt: number | undefined;

  /** When each of the other nodes with counters sent its last message. */
  readonly #heardAt = new Map<NodeId, number>();

  /** With `reportsAll`, the metrics also cover the other nodes, which must then have no telemetry service of their own. */
  constructor(
    private readonly self: NodeId,
    private readonly reportsAll = false,
  ) {}

  /** Records a heartbeat. `now` and `at` are the time of its arrival: `now` on the monotonic clock, `at` since 1970 (both in ms). */
  recordHeartbeat(received: ExecutorHeartbeat, now: number, at: EpochMs): void {
    const heartbeat = this.#heartbeats.complete(received, now);
    const gapMs = this.#heartbeats.recordHeartbeat(heartbeat, now);
    if (gapMs !== undefined) this.#heartbeatGaps.add(heartbeat.node, gapMs > lateMs && gapMs <= silentMsMax, now);
    this.activity.recordHeartbeat(heartbeat, at);
    this.#noteSender(heartbeat.node, now);
  }

  /** Records the current use of the slots, and finds nodes that became silent. Call it about once per second. */
  sample(now: number, at: EpochMs, isConnected: boolean): void {
    this.activity.check(at, isConnected);
    this.#forgetSilentNodes(now);
    if (isConnected) this.history.record(this.#listAvailable(now), at);
    else this.#leaderAt = now;
  }

  /** Call it when this node begins or ceases to be a collector. Otherwise, the time without messages would count as a failure. */
  forgetCluster(): void {
    this.#heartbeats.keepOnly(this.self);
    this.activity.clear();
    this.waiting.record([], 0);
    this.#leaderAt = undefined;
  }

  recordFinished(finished: AttemptFinished, now: number): void {
    const { node, outcome, kind } = finished;
    const busyMs = finished.outcome === 'abandoned' ? 0 : (finished.busyMs ?? 0);
    this.#finished.add(node, false, now);
    this.#attempts.add(node, outcome === 'abandoned', now);
    if (!this.#isReported(node)) return;
    this.#noteSender(node, now);
    this.#counters.add(metrics.finished, { node, outcome, kind }, 1);
    this.#counters.add(metrics.busy, { node, kind }, busyMs / 1_000);
    if (finished.outcome === 'committed') this.#counters.add(metrics.items, { node, kind }, finished.items);
  }

  recordJobEnd(state: string, now: number): void {
    if (state === 'failed' || state === 'succeeded') this.#jobs.add('all', state === 'failed', now);
  }

  /** Returns the facts about nodes and jobs from which alerts are created. */
  getFacts(now: number): Omit<ClusterFacts, 'storeError' | 'waitingJobs' | 'services'> {
    return {
      leaderSilentMs: now - (this.#leaderAt ??= now),
      nodes: this.#listAvailable(now),
      unavailable: this.activity.listUnavailable(),
      countLateHeartbeats: (node) => this.#heartbeatGaps.count(node, now).failed,
      countAttempts: (node) => this.#attempts.count(node, now),
      jobs: this.#jobs.count('all', now),
    };
  }

  countLogLine({ node, service, level }: BodyOf<typeof serviceLog>, now: number): void {
    if (!this.#isReported(node)) return;
    this.#noteSender(node, now);
    this.#counters.add(metrics.log, { node, service, level }, 1);
  }

  #isReported(node: NodeId): boolean {
    return this.reportsAll || node === this.self;
  }

  #noteSender(node: NodeId, now: number): void {
    if (this.reportsAll && node !== this.self) this.#heardAt.set(node, now);
  }

  #forgetSilentNodes(now: number): void {
    for (const [node, at] of this.#heardAt) {
      if (now - at <= counterAgeMsMax) continue;
      this.#heardAt.delete(node);
      this.#counters.forgetNode(node);
    }
  }

  recordMembership(report: MembershipMetrics): void {
    if (report.node === this.self) this.#membership.recordReport(report);
  }

  recordTerm(term: number): void {
    this.#term = Math.max(this.#term, term);
  }

  /** Records a message of the election of a leader. A leader that has resigned is ignored. */
  recordLeader(term: number, hasResigned: boolean, now: number): void {
    this.recordTerm(term);
    if (!hasResigned) this.#leaderAt = now;
  }

  recordWantedSlots(slots: number | undefined, now: number): void {
    this.#wanted = slots === undefined ? undefined : { slots, at: now };
  }

  listStatus(now: number): NodeStatus[] {
    const getRate = (node: NodeId): number => this.#finished.count(node, now).all / (finishedMs / 1_000);
    return this.#heartbeats.listStatus(now).map((status) => ({ ...status, partsPerSecond: getRate(status.node) }));
  }

  findOwnStatus(now: number): NodeStatus | undefined {
    return this.listStatus(now).find(({ node }) => node === this.self);
  }

  listAttempts(filter: AttemptFilter, now: number) {
    return selectAttempts(this.#heartbeats.listAttempts(now), filter);
  }

  #listAvailable(now: number): NodeStatus[] {
    return this.#heartbeats.listStatus(now).filter(({ agoMs }) => agoMs <= silentMsMax);
  }

  listSamples(now: number): Sample[] {
    const node = this.self;
    const own = this.findOwnStatus(now);
    const others = this.reportsAll ? this.#listAvailable(now).filter((status) => status.node !== node) : [];
    const term = { metric: metrics.term, attributes: { node }, value: this.#term };
    const wanted = this.#wanted;
    return [
      ...(own === undefined ? [] : toSamples(own)),
      ...others.flatMap(toSamples),
      term,
      ...(wanted && now - wanted.at <= wantedAgeMsMax
        ? [{ metric: metrics.wanted, attributes: { node }, value: wanted.slots }]
        : []),
      ...this.#membership.listSamples(node),
      ...this.#counters.listSamples(),
    ];
  }
}

function toSamples(status: NodeStatus): Sample[] {
  const { node, slots, running, queued, committing, workers, rssBytes: memory, pendingOutput } = status;
  const values = { slots, running, queued, committing, workers, memory, ...toBufferedOutput(pendingOutput) };
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined ? [] : [{ metric: metrics[key as keyof typeof values], attributes: { node }, value }],
  );
}

/** Returns the sizes of the output that waits on a node for the database. */
const toBufferedOutput = (
  output: NodeStatus['pendingOutput'],
): { held: number; spooled: number; torn: number } | undefined =>
  output && { held: output.memoryBytes, spooled: output.spooledBytes, torn: output.torn };
