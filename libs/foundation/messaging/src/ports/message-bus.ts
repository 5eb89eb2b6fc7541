import type { Cancel } from '@das/kernel';

/** Metadata of a message, in the headers `das-*` and the W3C header `traceparent`. The payload contains only the data. */
export interface Envelope {
  /** Unique for each message. A repeated request keeps its ID. */
  readonly id: string;
  /** Name of the operation or the announcement. */
  readonly type: string;
  /** `<node>/<service>` of the sender, which is not verified. The verified name is at the end of the subject. */
  readonly from: string;
  readonly sentAt: number;
  /** A new value for every start of the sending service. Receivers use `epoch` and `seq` to detect lost and duplicate announcements. */
  readonly epoch?: string;
  /** Number of the announcement. The numbers start at 1 for each sender, epoch and subject. */
  readonly seq?: number;
  readonly traceparent?: string;
}

/**
 * The content of a message or reply. If `bodyBytes` is set, the payload consists of that many bytes of JSON, followed by raw bytes.
 * Otherwise, the whole payload is JSON, or raw bytes if the receiver expects them.
 */
export interface Reply {
  readonly payload: Uint8Array;
  readonly bodyBytes?: number;
  /** Raw bytes that follow the payload. A receiver in the same process gets them without a copy, so the sender must not change them. */
  readonly raw?: Uint8Array;
  /** Other headers, e.g. of other NATS clients. Their names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface BusMessage extends Reply {
  readonly subject: string;
  readonly envelope: Partial<Envelope>;
}

/**
 * Handles a message and resolves to the reply. The reply is ignored if the sender expects none. If the promise rejects, the sender gets an
 * error reply (see rpc.ts).
 */
export type BusHandler = (message: BusMessage, wantsReply: boolean) => Promise<Reply | undefined>;

export interface Subscription {
  /** Stops new deliveries and waits for running handlers. */
  close(): Promise<void>;
}

/**
 * Transports messages between services, and does not store them. Each message is delivered at most once. While the connection lasts, the
 * messages of one sender on one subject arrive in order. If several handlers reply to a request, the first reply counts.
 * In the subject of a subscription, `*` matches one token, and `>` at the end matches one or more tokens.
 */
export interface MessageBus {
  /**
   * Resolves when the message is passed to the connection, not when it is delivered.
   * @throws Fault PAYLOAD_TOO_LARGE if the message exceeds the size limit; BUS_UNAVAILABLE if there is no connection.
   */
  publish(message: BusMessage): Promise<void>;
  /**
   * Sends a request and resolves to its reply.
   * @throws Fault SERVICE_UNAVAILABLE if there is no subscriber; PAYLOAD_TOO_LARGE if the request exceeds the size limit; REQUEST_TIMEOUT
   * if no reply arrives in time; BUS_FORBIDDEN if the server refuses the subject; BUS_UNAVAILABLE if the connection is lost.
   * After REQUEST_TIMEOUT and BUS_UNAVAILABLE, the receiver may have processed the request.
   */
  request(message: BusMessage, options: { readonly timeoutMs: number }): Promise<BusMessage>;
  /**
   * Delivers each message to every subscriber without a queue, and to one subscriber of each queue. Resolves when the server knows the
   * subscription.
   */
  subscribe(subject: string, options: { readonly queue?: string }, handler: BusHandler): Promise<Subscription>;
  /**
   * Makes a round trip to the server. A connection keeps its order, so all messages that were under way in either direction have arrived
   * afterwards.
   * @throws if the connection is lost.
   */
  flush(): Promise<void>;
  /** Whether the connection is up. `onConnection` reports each change. */
  readonly connected: boolean;
  onConnection(listener: (connected: boolean) => void): Cancel;
  /** The servers that a cluster of brokers announces now, as `host:port`. Undefined if the broker is not part of a cluster. */
  readonly servers?: readonly string[] | undefined;
  /** Stops new deliveries, waits for running handlers and closes the connection. May be called more than once. */
  close(): Promise<void>;
}
