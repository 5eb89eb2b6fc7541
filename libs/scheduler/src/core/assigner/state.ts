import {
  type AttemptRef,
  type EndedAttempt,
  type Failure,
  type JobCounts,
  type JobRecord,
  type NodeFit,
  type OpenPart,
  type PartKind,
  type Pin,
  type Range,
  limits,
  toAttemptKey,
  toLabelledNode,
} from '@das/contracts';
import type { JobId, NodeId, PartId } from '@das/kernel';
import type { Incident, ReadCause } from './incidents.js';
import { JobFits } from './fit/job-fits.js';
import { JobAttempts } from './tracker/job-attempts.js';
import { NodeQueue } from './tracker/node-queue.js';
import type { AssignerConfig } from './config.js';
import { PendingParts } from './queues/pending-parts.js';
import { GroupedQueue } from './queues/grouped-queue.js';
import { RankedQueue } from './queues/ranked-queue.js';
import type { LiveAttempt, TrackedNode } from './tracker/tracked-node.js';
import { ItemTimes } from './tracker/item-times.js';

/** Data about consecutive failed requests for a job. Deleted when the job makes progress. */
export interface StoreErrors {
  readonly count: number;
  /** Number of failed requests that the store permanently rejected. */
  readonly refusals: number;
  /** Reason of the last refusal. */
  readonly failure: Failure | undefined;
  /** Until this time, no request is sent for the job (monotonic clock of the service). */
  readonly pausedUntil: number;
}

/** How many items an attempt has finished, and how long its current item has run (ms). */
export interface ItemProgress {
  readonly items: number;
  readonly itemMs: number;
}

export interface TrackedPart {
  readonly part: PartId;
  readonly kind: PartKind;
  readonly from: number;
  readonly to: number;
  readonly tries: number;
  avoid: NodeId | undefined;
  /** The item was stopped for memory, so its retry gets more slots. */
  readonly needsMemory: boolean;
  /** Number of times that a node returned the part unfinished. */
  returned: number;
  lastAttempt: number;
  /** The part has had a second attempt, so it gets no further one. */
  hadSecond: boolean;
  /** Time before which no attempt of the part may start: the end of the pause before a retry. */
  cooldownUntil: number;
  readonly live: Map<number, LiveAttempt>;
  /** The attempt that the leader ended last. Its node may have been silent only, and can still commit it. */
  former?: LiveAttempt | undefined;
  /** Set while the last attempt has ended with the loss of this node, and no other one has started. */
  lostOn: NodeId | undefined;
  /** The field `copy` of the last assignment. */
  copy: OpenPart['copy'];
  pin: Pin | undefined;
}

/** A request to read the range of a part. The event with the reply must contain the same object. */
export interface RangeRead {
  readonly part: PartId;
  readonly cause: ReadCause;
  readonly request: {
    readonly job: JobId;
    readonly generation: number;
    readonly range: Range & { readonly kind: PartKind };
  };
}

/** A job with its open parts. */
export class TrackedJob {
  /** Position among the jobs of this leader, the oldest first. */
  order = 0;
  /**
   * Number of failed items in the latest data from the store. `counts` possibly lacks some of them, because messages that update `counts`
   * may be lost.
   */
  failedStored: number;
  bytesPerItem = 0;
  /** The text of the newest items, starting with the item `from`, if announcements contained it. */
  lines: { readonly from: number; readonly texts: readonly string[] } = { from: 0, texts: [] };
  readonly parts = new Map<PartId, TrackedPart>();
  /** Open parts without a live attempt. Steps, retried items and pinned parts run on a copy only if no node is in place. */
  readonly pending: PendingParts<TrackedPart> = new PendingParts(
    ({ kind, tries, pin }) =>
      this.record.spec.workspace?.mayCopy === true && kind === 'map' && tries === 0 && pin === undefined,
  );
  /** Number of open parts with an item that is retried. */
  retrying = 0;
  liveAttempts = 0;
  readonly attempts = new JobAttempts();
  /** Number of workers for each slot that the `concurrency` of the job needs, at least 1. */
  crowding = 1;
  /** Sum of the slots of the live attempts. */
  liveSlots = 0;
  /** Live attempts with a slow item, the slowest first. */
  readonly slowAttempts = new RankedQueue<LiveAttempt>();
  msPerItem: number | undefined;
  measuredItems = 0;
  itemTimes = new ItemTimes();
  /** Steps whose part was saved or loaded. If the job has no open part, these steps have ended. */
  readonly ensured = new Set<PartKind>();
  firstFailure: Failure | undefined;
  /** How many of the first items of a command have not run. A new leader starts at 0, which only lets a wrong command run longer. */
  notRun = 0;
  fatal: Failure | undefined;
  /** Time at which the job fails if it has not ended. Infinity if it has no deadline. */
  deadline = Number.POSITIVE_INFINITY;
  /** Which nodes may run the job. */
  fits = new JobFits();
  /** For each node, the number of open parts whose pin suspects it. */
  readonly suspicions = new Map<NodeId, number>();
  /**
   * A request to change the state of the job is in progress. Until the reply arrives, the leader starts no part of the job and sends no
   * other request to change its state.
   */
  advancing = false;
  /** Set while the job is about to end, and waits until its nodes have committed the finished items. */
  stopping: { readonly sinceMs: number; readonly graceMs: number; readonly repeatAt: number } | undefined;
  /** Set during a reload of the job. `changed` contains the parts that have changed since its start. */
  reload: { readonly cause: ReadCause; readonly changed: Set<PartId> } | undefined;
  /** The latest read for each part that is under repair. */
  readonly repairs = new Map<PartId, RangeRead>();
  progressed = true;
  /** The estimate in the latest progress event (ms). */
  etaMs: number | undefined;
  /** Set while requests to the store for this job fail. */
  storeErrors: StoreErrors | undefined;

  /** `counts`: the counts that the store reported when the parts were loaded, plus the results that arrived since then. */
  constructor(
    public record: JobRecord,
    public counts: JobCounts,
  ) {
    this.failedStored = counts.failed;
    this.firstFailure = counts.firstFailure;
    this.fatal = counts.fatal;
  }
}

/** A message for the clients that follow a job. */
export interface Note {
  readonly job: JobId;
  readonly message: string;
}

/** A request to stop attempts on a node. */
export interface StopRequest {
  readonly node: NodeId;
  readonly attempts: readonly AttemptRef[];
  /** If set, the running items may end within this time (ms), and the node commits the finished ones. */
  readonly graceMs?: number | undefined;
  /** If true, the node can decline, and the attempts stay live until it reports their end. */
  readonly isTakeBack?: boolean;
}

export class AssignerState {
  readonly nodes = new Map<NodeId, TrackedNode>();
  /** Time of the last heartbeat of each executor without slots. `nodes` omits them. */
  readonly slotless = new Map<NodeId, number>();
  /** Number of nodes ever added to `nodes`. */
  nodesAdded = 0;
  readonly rooms = new NodeQueue();
  /** Results of {@link countOnce}. They are discarded when the size of a node changes, or whether it takes work. */
  sums = new WeakMap<object, number>();
  /** Number of live attempts of all jobs. */
  liveAttempts = 0;
  /** Time by which heartbeats are possibly late, because the leader has a backlog (ms). */
  lagMs = 0;
  /** Duration of the slowest save since the last tick (ms). It is 0 if none was slow. */
  slowestSaveMs = 0;
  /** Time before which no tick looks for silent nodes. */
  silenceCheckAt = Number.NEGATIVE_INFINITY;
  /**
   * Lost nodes that have not sent a heartbeat since their loss. If an attempt on such a node is loaded from the store, the attempt ends
   * immediately.
   */
  readonly lost = new Map<NodeId, { readonly reason: string; readonly at: number }>();
  readonly jobs = new Map<JobId, TrackedJob>();
  /** The jobs that an item of another job has submitted. Ended ones are removed with the next plan. */
  readonly nested = new Set<JobId>();
  /** Number of jobs ever added to `jobs`. */
  jobsAdded = 0;
  /** Jobs that changed since the last plan. */
  readonly changed = new Set<JobId>();
  /** Jobs that must be checked again at a certain time, sorted by this time. */
  readonly reviews = new RankedQueue<JobId>();
  /** Jobs with a part that a node could run now, in the order in which they get slots. */
  readonly ready = new GroupedQueue<JobId>();
  /** The last plan reached its limits, so the next one follows immediately. */
  isPlanFull = false;
  /** For each ended job, the nodes that have not confirmed yet that they stopped its attempts. */
  readonly stopping = new Map<JobId, Set<NodeId>>();
  /** No node is considered lost before this time. Set after an election, a reconnect or a pause of this process. */
  graceUntil: number;
  connected = true;
  /** All unfinished jobs are loaded. */
  allLoaded = false;
  /** Ended attempts that the next plan saves. */
  readonly ending: EndedAttempt[] = [];
  /** States of nodes that the next plan saves. */
  readonly unsavedFits: Array<NodeFit & { readonly job: JobId }> = [];
  readonly resend: LiveAttempt[] = [];
  /** The remaining work of the last event, in pieces. It must be done before the next event or plan. */
  readonly deferred: Array<() => void> = [];
  /** Slow attempts and second attempts that heartbeats have listed since the last plan. */
  readonly watched = new Map<LiveAttempt, ItemProgress>();
  /** Time of the last heartbeat of a machine that requests nodes while jobs wait. */
  nodesRequestedAt = Number.NEGATIVE_INFINITY;
  /** Why no new node arrives, and the node that has reported it. */
  requestDelay: { readonly node: NodeId; readonly text: string } | undefined;
  readonly loads = new Set<JobId>();
  readonly rangeReads: RangeRead[] = [];
  readonly stops: StopRequest[] = [];
  /** Messages for the clients that follow a job, sent with the next plan. */
  readonly notes: Note[] = [];
  readonly incidents: Incident[] = [];

  constructor(
    readonly config: AssignerConfig,
    public lastTick: number,
  ) {
    this.graceUntil = lastTick + config.lostMs;
  }
}

export { type LiveAttempt, type TrackedNode, toAttemptKey };

export function trackNode(state: AssignerState, node: NodeId, now: number): TrackedNode {
  let tracked = state.nodes.get(node);
  if (tracked === undefined) {
    tracked = {
      node,
      order: state.nodesAdded++,
      open: undefined,
      epoch: '',
      comparedEpoch: '',
      slots: 0,
      gpus: 0,
      workerMemoryBytes: undefined,
      newOptions: undefined,
      draining: false,
      drained: false,
      isReserved: false,
      isConfined: false,
      labelled: toLabelledNode(node, undefined),
      lastHeartbeat: now,
      reportedLost: undefined,
      // A new node starts with the highest level of all nodes, see `GroupedQueue`. Otherwise, a job that waited for this node could get all
      // of its slots for a long time.
      level: Math.max(0, ...[...state.nodes.values()].map(({ level }) => level)),
      live: new Map(),
      reported: new Map(),
      sequence: undefined,
      unknownAttempts: new Map(),
    };
    state.nodes.set(node, tracked);
  }
  return tracked;
}

/** Adds a job. If the job is already known, replaces it and keeps its position in the order of jobs. */
export function addJob(state: AssignerState, job: TrackedJob): void {
  const id = job.record.spec.job;
  job.order = state.jobs.get(id)?.order ?? state.jobsAdded++;
  state.jobs.set(id, job);
  if (job.record.spec.options.origin?.parent !== undefined) state.nested.add(id);
  state.changed.add(id);
}

export function notify(state: AssignerState, job: TrackedJob, message: string): void {
  state.notes.push({ job: job.record.spec.job, message: message.slice(0, limits.messageChars) });
}

/** Fails the job, unless it has an earlier reason to fail. */
export function failJob(job: TrackedJob, { message, ...rest }: Failure): void {
  job.fatal ??= { ...rest, message: message.slice(0, limits.messageChars) };
}

/**
 * Returns how many items have failed, as far as this leader knows. Both the leader and the store count failures, and the same failure can
 * be in both counts. So the result is the larger count, not the sum.
 */
export const countFailedItems = ({ counts, failedStored }: TrackedJob): number => Math.max(counts.failed, failedStored);

/** Adds up a number over the nodes that take work. The sum is computed once for each `key`, until a node changes. */
export function countOnce(state: AssignerState, key: object, count: (node: TrackedNode) => number): number {
  let sum = state.sums.get(key);
  if (sum !== undefined) return sum;
  sum = 0;
  for (const node of state.nodes.values()) if (!node.draining && !node.drained) sum += count(node);
  state.sums.set(key, sum);
  return sum;
}

export const countSlots = (state: AssignerState): number => countOnce(state, state, ({ slots }) => slots);

/** The properties of a node that decide which attempts it can run. */
type Capacity = Pick<
  TrackedNode,
  'epoch' | 'slots' | 'gpus' | 'workerMemoryBytes' | 'draining' | 'drained' | 'isReserved'
>;

/** Changes the capacity of a node, and discards everything that was computed from it. */
export function setCapacity(state: AssignerState, node: TrackedNode, capacity: Partial<Capacity>): void {
  if (Object.entries(capacity).every(([name, value]) => node[name as keyof Capacity] === value)) return;
  Object.assign(node, capacity);
  state.sums = new WeakMap();
  state.rooms.markChanged(node);
}
