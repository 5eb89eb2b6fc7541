import type { NodeId } from '@das/kernel';
import type { Mono, ElectorState } from '../state.js';

/**
 * The state that a voter must not lose: the highest round that it knows, and its vote in that round. A round is a numbered vote of all
 * voters.
 */
export interface Vote {
  readonly round: number;
  readonly votedFor: NodeId | undefined;
}

/** The last possible round, 2^53 − 1. No cluster reaches it. */
export const roundMax = Number.MAX_SAFE_INTEGER;

/**
 * The leader that resigned and named this candidate as successor. The voters can then vote for the candidate at once, although they
 * promised to support only that leader.
 */
export interface HandOver {
  readonly leader: NodeId;
  readonly round: number;
}

interface FromVoter {
  readonly from: NodeId;
  /** Hash of the sender's list of voters. */
  readonly voters: string;
  /** Names of the sender's voters. */
  readonly list?: readonly NodeId[] | undefined;
}
export type RaftMessage = FromVoter &
  (
    | { readonly kind: 'preVote'; readonly round: number }
    | { readonly kind: 'vote'; readonly round: number; readonly handOver?: HandOver | undefined }
    /** A voter's reply to a pre-vote or a vote request. `highest` is the highest round that the voter knows. */
    | {
        readonly kind: 'voteReply';
        readonly round: number;
        readonly pre: boolean;
        readonly granted: boolean;
        readonly highest: number;
        readonly reason?: string | undefined;
      }
    | { readonly kind: 'heartbeat'; readonly round: number; readonly seq: number }
    | { readonly kind: 'heartbeatReply'; readonly round: number; readonly seq: number; readonly highest: number }
    /** The leader of `round` resigned. `to` should take over at once. */
    | { readonly kind: 'resign'; readonly round: number; readonly to?: NodeId | undefined }
    /** A voter that lost its votes requests the rounds of the other voters. The reply has no `round` if its sender lost its votes too. */
    | { readonly kind: 'roundRequest' }
    | { readonly kind: 'roundReply'; readonly round?: number | undefined }
  );

/** The action of this node after its vote has been stored. */
export type AfterSave =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'grant'; readonly to: NodeId }
  | { readonly kind: 'replyToHeartbeat'; readonly to: NodeId; readonly seq: number }
  | { readonly kind: 'requestVotes'; readonly handOver: HandOver | undefined };

export interface Ballot {
  readonly kind: 'pre' | 'vote';
  readonly round: number;
  readonly startedAt: Mono;
  readonly granted: ReadonlySet<NodeId>;
  readonly refused: ReadonlyMap<NodeId, string>;
  readonly handOver: HandOver | undefined;
}

/** The lease of a leader: a majority of the voters supports it until `until`. */
export interface QuorumLease {
  readonly round: number;
  readonly until: Mono;
  readonly seq: number;
  /** Number of each heartbeat → time at which this node sent it. Old entries are removed. */
  readonly sent: ReadonlyMap<number, Mono>;
  /** Voter → time at which this node sent the newest heartbeat that the voter has acknowledged. */
  readonly replied: ReadonlyMap<NodeId, Mono>;
}

export interface RaftState extends ElectorState {
  readonly vote: Vote;
  /** The vote that is known to be on disk. This node replies to vote requests and heartbeats only if `durable` equals `vote`. */
  readonly durable: Vote | undefined;
  readonly saving: { readonly vote: Vote; readonly then: AfterSave } | undefined;
  /** This node has promised to vote only for the node `to` until the time `until`. */
  readonly promise: { readonly to: NodeId; readonly until: Mono } | undefined;
  /** Until this time, this node does not vote, because a promise of its previous run may still be valid. */
  readonly bootUntil: Mono;
  /** Set while this voter does not know its earlier votes. `told` contains the rounds that the other voters reported. */
  readonly recovery:
    | { readonly reason: 'unread' | 'empty' | 'corrupt'; readonly told: ReadonlyMap<NodeId, number | 'forgot'> }
    | undefined;
  readonly ballot: Ballot | undefined;
  readonly quorumLease: QuorumLease | undefined;
  /** A readable reason why no node leads. Undefined if a node leads, or if it is too early to report a reason. */
  readonly blocked: string | undefined;
  /** Number of consecutive ballots that this node lost. A message of a leader resets it. */
  readonly lostBallots: number;
  /** Nodes whose list of voters differs from this node's list → hash of their list. Each different list is logged once. */
  readonly strangers: ReadonlyMap<NodeId, string>;
  /** Voters that are known to have the same list of voters as this node. */
  readonly agreed: ReadonlySet<NodeId>;
  /**
   * The list of voters that elected a leader, if it differs from this node's list and probably more nodes use it. While this field is set,
   * this node neither votes nor leads.
   */
  readonly configMismatch: { readonly leader: NodeId; readonly voters: readonly NodeId[] } | undefined;
}
