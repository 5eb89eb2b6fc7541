import type { Announcement, NodeRole, Operation } from '@das/contracts';
import type { Cancel, NodeId } from '@das/kernel';

export interface TypedReply<Body> {
  readonly body: Body;
  /** Raw bytes after the body, or an empty array. */
  readonly raw: Uint8Array;
}

/** Information about a message for its handler, in addition to the body. */
export interface CallContext {
  /** The name of the node or client at the end of the subject. The NATS server of a secured cluster verifies it. */
  readonly from: string;
  readonly raw: Uint8Array;
  /** The body as JSON text. It contains every digit of long numbers, which can be rounded in the parsed body. */
  readonly json: Uint8Array;
  readonly traceparent: string | undefined;
  readonly id: string;
  /**
   * True if an earlier announcement of this sender was lost, or if the sender restarted. The handler should then request the current data.
   * Announcements about other keys also count as lost.
   */
  readonly gap?: boolean;
}

export interface CallOptions {
  readonly node?: NodeId;
  readonly raw?: Uint8Array;
  readonly timeoutMs?: number;
  readonly tryMs?: number;
  /** Fails after the first try. Use it to find out whether a service exists, without waiting for it to start. */
  readonly once?: boolean;
  /**
   * Lets the request share a message with the others of this moment that have the same operation and node. They get their replies
   * together, so use it only for short handlers whose replies have no raw bytes.
   */
  readonly isBatched?: boolean;
}

export interface PublishOptions {
  readonly node?: NodeId;
  /**
   * Lets the announcement share a message with the others of its kind in this moment. It can then overtake batched ones of other kinds. A
   * worker that has subscribed to a single key does not get it.
   */
  readonly isBatched?: boolean;
}

/** Limits a subscription. The broker applies the filter, so other messages do not reach this node. */
export interface AnnouncementFilter {
  /** The job or lock of an announcement with a key. */
  readonly key?: string;
  readonly from?: NodeId;
}

/**
 * The typed interface of the message bus, one for each service. It validates bodies on both sides, creates envelopes, and manages traces
 * and sequence numbers.
 */
export interface ServiceBus {
  readonly node: NodeId;
  readonly service: string;
  /** The role in the credential of the node. Undefined without an authority, where everyone has all rights. */
  readonly role?: NodeRole | undefined;
  readonly connected: boolean;
  onConnection(listener: (connected: boolean) => void): Cancel;
  /** The servers that a cluster of brokers announces now, as `host:port`. Undefined if the broker is not part of a cluster. */
  readonly servers?: readonly string[] | undefined;
  /**
   * Sends a request. If a try brings no reply, sends the request again with the same ID, until `timeoutMs` have passed. Each try waits for
   * `tryMs`, and longer while the connection still carries earlier messages.
   * @throws Fault of the responding service, or SERVICE_UNAVAILABLE | REQUEST_TIMEOUT | BUS_UNAVAILABLE | BUS_FORBIDDEN | PAYLOAD_TOO_LARGE.
   */
  request<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    options?: CallOptions,
  ): Promise<TypedReply<Reply>>;
  /**
   * Publishes an announcement to all subscribers. A node announcement goes only to the services on `node` (default: this node). If there is
   * no subscriber or no connection, the announcement is lost without an error.
   */
  publish<Body>(announcement: Announcement<Body>, body: Body, options?: PublishOptions): void;
  /**
   * Subscribes to an announcement. If it is a node announcement, the listener gets only the messages that were sent to this node.
   * Duplicates are dropped.
   */
  subscribe<Body>(
    announcement: Announcement<Body>,
    listener: (body: Body, context: CallContext) => void,
    filter?: AnnouncementFilter,
  ): Promise<Cancel>;
  /**
   * Handles an operation without Nest, for performance-critical code and tests. Services use Nest controllers with
   * `@HandlesRequest(operation)`.
   */
  handle<Request, Reply>(
    operation: Operation<Request, Reply>,
    handler: (body: Request, context: CallContext) => Promise<Reply | TypedReply<Reply>>,
  ): Promise<Cancel>;
  close(): Promise<void>;
}
