import type { Member } from './core/types.js';
import type { EngineNote } from './engine/listener.js';

/**
 * Callbacks of the application. All are optional.
 * - Queries (`nodeMeta`, `broadcasts`, `localState`, `mergeProblem`, `aliveProblem`, `ackPayload`, `noStreamPing`) must return immediately.
 * - Notifications arrive one at a time and in order. If a notification throws, `onNote` reports the exception. If `onNote` itself throws,
 *   the exception is ignored.
 * `broadcasts`, `aliveProblem`, `mergeProblem` and `noStreamPing` must exist when the node is created. If they are assigned later, the
 * library does not call them.
 */
export interface Delegates {
  /** Returns the attributes of this node, at most `limit` bytes. Called at the start and at every update. Default: no attributes. */
  nodeMeta?(limit: number): Uint8Array;
  /** Called for each user message. A gossiped message may arrive more than once. */
  notifyMessage?(payload: Uint8Array): void;
  /**
   * Returns the user messages that the node sends next by gossip: at most `limit` bytes in total, including `overhead` bytes for each
   * message. `BroadcastQueue.take` implements this.
   */
  broadcasts?(overhead: number, limit: number): readonly Uint8Array[];
  /**
   * Returns application data to send in a push/pull (an exchange of complete member tables). `join`: whether a node joins the cluster with
   * this push/pull.
   */
  localState?(join: boolean): Uint8Array;
  /** Receives the application data of the other node in a push/pull. Not called if there is no data. `join`: as for {@link localState}. */
  mergeRemoteState?(payload: Uint8Array, join: boolean): void;
  /** A member joined, for the first time or again. The first call is for this node itself. */
  onJoin?(member: Member): void;
  /** A member is `dead` or has `left`. */
  onLeave?(member: Member): void;
  /** A member has new attributes. */
  onUpdate?(member: Member): void;
  /** A member did not reply to a probe. It is still in the list of present members, until it is declared dead. */
  onSuspect?(member: Member): void;
  /** A suspect member refuted the suspicion. */
  onRefute?(member: Member): void;
  /** A node at another address uses the name of a member. The new node is ignored. */
  onConflict?(existing: Member, other: Member): void;
  /** Called when two clusters join. Returns the reason to reject the members of the other cluster, or undefined to accept them. */
  mergeProblem?(members: readonly Member[]): string | undefined;
  /** Returns the reason to ignore a member, or undefined to accept it. Also called for this node itself. */
  aliveProblem?(member: Member): string | undefined;
  /** Returns data to send in the replies to probes. The other node receives it in {@link onPing}. */
  ackPayload?(): Uint8Array | undefined;
  /** A member replied to a direct probe of this node. `payload` is the data that `ackPayload` returned on that member. */
  onPing?(member: Member, rttMs: number, payload: Uint8Array): void;
  /** Returns true if a member must not be probed over TCP. The option `disableTcpPings` disables these probes for all members. */
  noStreamPing?(name: string): boolean;
  /** Reports the number of queued broadcasts of the protocol, every `queueCheckIntervalMs`. Use it for a metric. */
  onQueueDepth?(waiting: number): void;
  /** Reports an event for the log, for example a rejected message. Its code can also be counted in a metric. */
  onNote?(note: EngineNote): void;
}
