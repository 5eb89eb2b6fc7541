import type { NodeId } from '@das/kernel';
import type { Timings } from './timings.js';

/** Monotonic time of this machine (ms). It counts from an arbitrary moment, so only the difference between two values has a meaning. */
export type Mono = number;

export type StrategyName = 'bully' | 'raft' | 'lease';

/** Configuration of all strategies. A strategy ignores the fields that it does not use. */
export interface ElectionConfig {
  readonly self: NodeId;
  /**
   * Identifies this run of the process, so that no node attributes its elections to an earlier run. At most 40
   * characters.
   */
  readonly instance: string;
  /** Configured priorities, the same on every node. A node with a higher value is preferred as leader. The default is 0. */
  readonly priorities: Readonly<Record<string, number>>;
  /** The voters (`raft`), the same on every node. */
  readonly voters: readonly NodeId[];
  /** Whether a higher-ranked node may take over from a healthy leader, after some delay (`bully`). */
  readonly preempt: boolean;
  /** No other node is expected, so this node does not wait for a leader unless the store names one. The store still grants the term. */
  readonly isAlone?: boolean;
  readonly timings: Timings;
}

/**
 * - `following`: follows a leader, or waits to campaign. Ends when the election timer fires, or when another node calls an election. Every
 *   phase except `stopped` can return to it.
 * - `calling`: prepares its campaign. bully: the message Election was sent; raft: pre-vote.
 * - `awaiting`: bully: another node objected; raft: votes were requested. Ends with a Coordinator message, a victory or a timeout.
 * - `claiming`: the next term was requested from the store. Ends with the reply.
 * - `leading`: this node leads, and `tenure` is set. Ends when a lease expires, the store rejects the renewal, a higher term is received,
 *   the node can no longer lead, or by `stop`.
 * - `stopped`: final.
 */
type Phase = 'following' | 'calling' | 'awaiting' | 'claiming' | 'leading' | 'stopped';

type ElectorTimer = 'election' | 'heartbeat' | 'renew' | 'lease' | 'splitter';
export type TimerKind = ElectorTimer | 'ok' | 'coordinator' | 'askAgain' | 'handOver' | 'ballot' | 'quorum' | 'recover';

/** State that all strategies share. Each strategy adds its own fields. */
export interface ElectorState {
  readonly config: ElectionConfig;
  readonly phase: Phase;
  /** Highest term known to have been granted. It never decreases. */
  readonly term: number;
  /** The node to which the store granted `term`, if this is known. */
  readonly holder: NodeId | undefined;
  /** The holder of `term` resigned, so late Coordinator messages of this term are ignored. */
  readonly termOver: boolean;
  /** The store has reported the current term to this node at least once. */
  readonly storeSeen: boolean;
  /** Times at which the leader changed from one node to another, newest last. At most {@link changesMax}. */
  readonly changes: readonly Mono[];
  /** The last Coordinator message that was received: its leader, its term, and the time from which the silence of the leader counts. */
  readonly heard: { readonly node: NodeId; readonly term: number; readonly at: Mono } | undefined;
  /** Time since which this node waits for a message of a leader. After a message of a busy leader, this time is in the future. */
  readonly quietSince: Mono;
  readonly live: ReadonlySet<NodeId>;
  /** The pending claim, at most one. `tries` is 1 for the first claim of a series, 2 for the next one. */
  readonly claim:
    | { readonly above: number; readonly startedAt: Mono; readonly epoch: string; readonly tries: number }
    | undefined;
  readonly tenure:
    | { readonly term: number; readonly since: Mono; readonly leaseUntil: Mono; readonly epoch: string }
    | undefined;
  readonly renewal: { readonly term: number; readonly startedAt: Mono } | undefined;
  /** Number of consecutive failed claims and lost leaderships. Each one doubles the delay before the next campaign. */
  readonly failures: number;
  /** The store was unavailable, so this node is not eligible until this time. */
  readonly storeAwayUntil: Mono;
  readonly splitter: { readonly epoch: string; readonly at: Mono } | undefined;
  readonly replacedEpochs: readonly string[];
  /** Last time at which another process led with the name of this node. */
  readonly nameConflictAt: Mono | undefined;
  /**
   * `score` is the health score that the membership service reports (0: healthy). `slowHeartbeats` counts consecutive heartbeats with a
   * slow event loop. Until `busyUntil`, a recent delay of the event loop can be the cause of a bad score. `peakLagMs` is the largest
   * recent delay since this node leads.
   */
  readonly health: {
    readonly score: number;
    readonly slowHeartbeats: number;
    readonly busyUntil: Mono;
    readonly peakLagMs: number;
  };
  /**
   * Times at which this node stopped leading because of a problem, newest last. If this happens three times within `yieldMs`, the other
   * nodes are preferred as leader until `yieldsUntil`.
   */
  readonly demotions: readonly Mono[];
  readonly yieldsUntil: Mono;
  /** The bus connection is lost. So the silence of other nodes does not mean that they failed. */
  readonly isDisconnected: boolean;
  /**
   * This node has already postponed its campaign once because the election timer was late. It does not postpone the campaign again, even if
   * the next timer is late too.
   */
  readonly graced: boolean;
  readonly deadlines: { readonly [K in TimerKind]?: Mono };
}
