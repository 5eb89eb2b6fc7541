import { type AttemptRef, type LabelledNode, type Place, TakenPlaces, toLabelledNode } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { NodeReports } from './node-reports.js';

/** A live attempt as the leader knows it. */
export interface LiveAttempt {
  readonly ref: AttemptRef;
  readonly node: NodeId;
  /** The attempt started while another attempt of its part was live. */
  readonly isSpeculative: boolean;
  /** Time when the assignment was last sent, or when a new leader loaded it. */
  sentAt: number;
  /** The epoch of the node at the assignment. Undefined for an attempt that was loaded from the store. */
  epoch?: string | undefined;
  /** A heartbeat has reported a request for a lock. */
  usesLocks?: boolean | undefined;
  /** Its node has returned it after an item had begun, which may have had effects. */
  hasBegunEffects?: boolean | undefined;
  /** A pause has asked the node to end the attempt early, so its return is no fault. */
  isPausing?: boolean | undefined;
  /** Number of consecutive heartbeats that did not list the attempt. */
  absent: number;
  /** The node lists the attempt, and has reported nothing about it since the last comparison. */
  isCompared: boolean;
  /** The attempt has finished on its node and waits for its commit. */
  committing: boolean;
  /** Number of slots that the attempt occupies. It is 0 in a slot that another job has lent, and for an extra attempt. */
  slots: number;
  /** If set, the attempt shares a worker with other jobs, and `slots` is its share of that worker's slots. */
  place?: Place | undefined;
  /** The attempt of a pool runs in addition to those in the slots of its node (ADR 4). */
  isExtra: boolean;
  /** What the attempt counts against the quotas of its job: the items that may run at once, and the starts. */
  admitted?: { readonly running: number; readonly starts: number };
  /** See {@link JobAttempts}. */
  jobSlot?: number | undefined;
  readonly gpus: number;
  /** Memory that the attempt reserves (bytes). The retry of an item that was stopped for memory reserves that of its slots. */
  readonly memoryBytes: number;
  /** Slot of the attempt in the latest heartbeat. */
  slot: number | undefined;
  /** Time for which its current item had run at the latest heartbeat (ms). */
  itemMs: number;
}

/** Returns whether the attempt runs in a slot that another job has lent. */
export const isLoan = ({ slots, isExtra }: LiveAttempt): boolean => slots === 0 && !isExtra;

/** How many items an attempt has finished, and how long its current item has run (ms). */
export interface ItemProgress {
  readonly items: number;
  readonly itemMs: number;
}

/** The properties of a node from which sums and queues are computed. Only `NodeTable.setCapacity` changes them. */
export class NodeCapacity {
  /** Empty until the first heartbeat. */
  readonly epoch: string = '';
  readonly slots: number = 0;
  readonly gpus: number = 0;
  readonly workerMemoryBytes: number | undefined;
  readonly draining: boolean = false;
  /** An operator has drained the node, so the node runs no jobs, apart from commands whose placement names this node. */
  readonly drained: boolean = false;
  /** The node runs only the jobs that name it. */
  readonly isReserved: boolean = false;
}

export class TrackedNode extends NodeCapacity {
  /** The options that the node knows and that the first release lacks. They change only with the epoch. */
  newOptions: readonly string[] | undefined;
  /** The sandbox of the node lets a job write only to the folders that the job requests. Undefined until it reports a sandbox. */
  isConfined: boolean | undefined;
  /** The labels of the node, for the placement of jobs. */
  labelled: LabelledNode;
  /** Live attempts on the node, by {@link toAttemptKey}. */
  readonly live = new Map<string, LiveAttempt>();
  /** The extra attempts among them. */
  readonly extras = new Set<LiveAttempt>();
  readonly places = new TakenPlaces();
  /** The result of `countOpen`. Undefined after a change of the node. */
  open: number | undefined;
  readonly reports: NodeReports;

  constructor(
    readonly node: NodeId,
    /** Position among the nodes of this leader, the oldest first. */
    readonly order: number,
    /** Level of the group of jobs that received the last slot of the node, see {@link GroupedQueue}. */
    public level: number,
    now: number,
  ) {
    super();
    this.labelled = toLabelledNode(node, undefined);
    this.reports = new NodeReports(now);
  }
}

/**
 * Maximum number of finished attempts per slot that wait for their commit. These attempts use no slot. But every heartbeat lists them, so
 * their number must stay limited while the storage is unavailable.
 */
const committingMax = 100;

/** Returns the number of slots that the attempts of the node use. */
export const countOpen = (node: TrackedNode): number => (node.open ??= sumOpen(node));

function sumOpen({ live, slots, places }: TrackedNode): number {
  let open = places.slots;
  if (places.count === live.size) return open;
  let committing = 0;
  for (const attempt of live.values()) {
    if (attempt.place !== undefined) continue;
    if (attempt.committing) committing += 1;
    else open += attempt.slots;
  }
  return committing > committingMax * slots ? open + committing : open;
}

/** Returns the number of free slots. It is negative if the node has received attempts that the leader did not expect. */
export const countFree = (node: TrackedNode): number => node.slots - countOpen(node);

/** Returns the share of the node's memory that one slot stands for (bytes), or 0 if the memory is unknown. */
export const getSlotBytes = ({ workerMemoryBytes = 0, slots }: TrackedNode): number =>
  Math.floor(workerMemoryBytes / Math.max(1, slots));

/** Returns whether the node can receive a part. */
export const hasRoom = (node: TrackedNode): boolean => !node.draining && (countFree(node) > 0 || node.places.hasSpare);
