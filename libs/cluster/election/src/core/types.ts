import { type StepDownReason, limits } from '@das/contracts';
import type { NodeId, Rng } from '@das/kernel';
import type { BullyMessage } from './bully/types.js';
import type { RaftMessage, Vote } from './raft/types.js';
import type { Mono, TimerKind } from './state.js';

/** Maximum number of nodes that one node remembers. Further nodes are ignored in elections, which is safe because the store decides. */
export const liveNodesMax = limits.nodesMax;
/**
 * Number of replaced job-splitter instances that a node remembers. If it forgot them, a late heartbeat of a replaced instance would look
 * like a new instance.
 */
export const replacedEpochsMax = 8;
/** Number of recent leader changes that a node remembers. After more changes, a leader must lead for longer before it hands over. */
export const changesMax = 8;

export interface CoordinatorMessage {
  readonly kind: 'coordinator';
  readonly leader: NodeId;
  readonly term: number;
  readonly resigned: boolean;
  /** The node that should take over at once, if the leader resigns. */
  readonly to?: NodeId | undefined;
  /** If the leader is busy: the largest recent delay of its event loop (ms). */
  readonly lagMs?: number | undefined;
  /** raft: the voters that elected the leader. */
  readonly voters?: readonly NodeId[] | undefined;
}
/** Messages to one node. */
export type AddressedMessage = BullyMessage | RaftMessage;
export type ElectionMessage = CoordinatorMessage | AddressedMessage;

export type ElectionEvent =
  | { readonly kind: 'started' }
  | { readonly kind: 'stop' }
  /** A message for this node or for all nodes. */
  | { readonly kind: 'message'; readonly message: ElectionMessage }
  | { readonly kind: 'timer'; readonly timer: TimerKind }
  /** A report of the membership service. It may be wrong. */
  | { readonly kind: 'memberAlive' | 'memberDead' | 'memberLeft'; readonly node: NodeId }
  | {
      readonly kind: 'termClaimed';
      readonly above: number;
      readonly granted: boolean;
      readonly term: number;
      readonly leader?: NodeId | undefined;
    }
  | { readonly kind: 'claimFailed'; readonly above: number }
  | {
      readonly kind: 'renewed';
      readonly asked: number;
      readonly held: boolean;
      readonly term: number;
      readonly leader?: NodeId | undefined;
    }
  | { readonly kind: 'renewFailed'; readonly asked: number }
  /** The store's current term, which this node has read from the store without claiming a term. */
  | { readonly kind: 'termSeen'; readonly term: number; readonly leader?: NodeId | undefined }
  /** A heartbeat of this node's job-splitter. */
  | { readonly kind: 'splitterHeartbeat'; readonly epoch: string }
  /** The bus connection of this node was lost or restored. */
  | { readonly kind: 'disconnected' | 'connected' }
  /** Health score of this node, reported by the membership service: 0 is healthy. */
  | { readonly kind: 'health'; readonly score: number }
  /** Delay of the event loop, measured once per heartbeat interval. */
  | { readonly kind: 'loopLag'; readonly lagMs: number }
  /** Requests the leader to resign. `to` should lead next (default: the successor that the strategy chooses). */
  | { readonly kind: 'resign'; readonly to?: NodeId | undefined }
  /** raft: `voteLoaded` is the content of the vote store, sent once after the start. `voteSaved` is the result of saving a vote. */
  | { readonly kind: 'voteLoaded'; readonly vote: Vote | 'empty' | 'corrupt' }
  | { readonly kind: 'voteSaved'; readonly vote: Vote; readonly ok: boolean };

export type ElectionEffect =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: AddressedMessage }
  /** Sends a Coordinator message to all nodes. The leader may act until `trustUntil`. If it has resigned, this time has already passed. */
  | {
      readonly kind: 'announce';
      readonly term: number;
      readonly resigned: boolean;
      readonly trustUntil: Mono;
      readonly epoch: string | undefined;
      readonly lagMs?: number;
      readonly to?: NodeId | undefined;
      readonly reason?: StepDownReason;
    }
  /** Sends a request about a term to the store. The caller returns exactly one event: the store's reply, or the failure of the request. */
  | { readonly kind: 'claimTerm'; readonly above: number; readonly ifExpired?: boolean }
  | { readonly kind: 'renewTerm'; readonly term: number }
  /**
   * Reads or writes the vote store. The caller returns exactly one event. After a write, the caller returns the event when the vote is on
   * disk.
   */
  | { readonly kind: 'loadVote' }
  | { readonly kind: 'saveVote'; readonly vote: Vote }
  /** Sets a timer. It replaces a running timer of the same kind. */
  | { readonly kind: 'setTimer'; readonly timer: TimerKind; readonly afterMs: number }
  | { readonly kind: 'steppedUp'; readonly term: number }
  | { readonly kind: 'steppedDown'; readonly term: number; readonly reason: StepDownReason }
  /** A log message for operators. It describes a problem and its solution, or reports that the problem is solved. Sent once per change. */
  | { readonly kind: 'log'; readonly level: 'info' | 'warn' | 'error'; readonly message: string }
  /** Two nodes claim to lead the same term. The reason is a bug, or two nodes with the same name. */
  | { readonly kind: 'defect'; readonly message: string };

export interface Step<S> {
  readonly state: S;
  readonly effects: readonly ElectionEffect[];
}
export type StepFunction<S> = (state: S, event: ElectionEvent, now: Mono, rng: Rng) => Step<S>;
