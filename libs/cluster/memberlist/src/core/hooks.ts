import type { MapMessage, Message } from './codec/message.js';
import type { PushPull } from './codec/stream-message.js';
import type { Address, Member } from './types.js';

/** An event that the caller of `step` reports to a node. */
export type NodeEvent =
  /** The first event, which occurs once. The node announces itself at this address and starts to probe and gossip. */
  | { readonly kind: 'start'; readonly address: Address; readonly meta: Uint8Array }
  /** The time that `getNextWake` returned has been reached. If this event comes early, nothing happens. */
  | { readonly kind: 'wake' }
  /** One message of a datagram. */
  | { readonly kind: 'message'; readonly from: Address; readonly message: Message }
  /** The datagram of a probe could not be sent. */
  | { readonly kind: 'sendFailed'; readonly seqNo: number }
  | { readonly kind: 'streamPinged'; readonly seqNo: number; readonly answered: boolean }
  /** The state of the other node in a push/pull. Either node may have started the push/pull. */
  | { readonly kind: 'pushPull'; readonly remote: PushPull }
  /** Ping one address and measure the round-trip time. The effect `pinged` reports the result with the same `id`. */
  | { readonly kind: 'ping'; readonly to: Address; readonly node: string; readonly id: number }
  /** New attributes of this node. When they have been sent often enough, the effect `broadcastDone` reports the same `token`. */
  | { readonly kind: 'update'; readonly meta: Uint8Array; readonly token: number }
  /**
   * This node announces that it leaves the cluster. When the announcement has been sent often enough, the effect `broadcastDone` reports
   * the same `token`. The node still replies to messages until it is closed.
   */
  | { readonly kind: 'leave'; readonly token: number }
  /**
   * This process was paused, so its timer fired `lateMs` too late. During the pause, it could not receive replies. So missing replies do
   * not mean that other members have failed.
   */
  | { readonly kind: 'paused'; readonly lateMs: number };

/**
 * Callbacks that the core uses for its decisions. Each hook must return immediately and must not call the core. Without a hook, the core
 * accepts everything and sends no application data.
 */
export interface Hooks {
  /** Returns the number of bytes that the label and the encryption currently add to a datagram. */
  readonly wireOverhead?: () => number;
  /** Returns the reason to ignore an `alive` message, or undefined to accept it. Also called for this node itself. */
  readonly aliveProblem?: (member: Member) => string | undefined;
  /** Called when two clusters join. Returns the reason to reject the members of the other cluster, or undefined to accept them. */
  readonly mergeProblem?: (members: readonly Member[]) => string | undefined;
  /** Returns user messages to gossip: at most `limit` bytes in total, including `overhead` bytes for each message. */
  readonly userBroadcasts?: (overhead: number, limit: number) => readonly Uint8Array[];
  /** Encodes a broadcast. Simulations with thousands of members use this hook to share the encoded bytes. */
  readonly encode?: (message: MapMessage) => Uint8Array;
  /** Returns application data to send in acks. */
  readonly ackPayload?: () => Uint8Array | undefined;
  /** Returns the application data to send in a push/pull. `join`: whether a node joins the cluster with this push/pull. */
  readonly localState?: (join: boolean) => Uint8Array;
  /** Returns whether a member must not be probed over TCP. */
  readonly noStreamPing?: (name: string) => boolean;
}
