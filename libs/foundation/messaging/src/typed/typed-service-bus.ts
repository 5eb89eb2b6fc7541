import {
  type Announcement,
  type Fault,
  type NodeRole,
  type Operation,
  findSenderFilter,
  insertKey,
  insertNode,
  parseReceiver,
} from '@das/contracts';
import { type Cancel, type Clock, type NodeId, succeeds } from '@das/kernel';
import { type Tracer, context } from '@opentelemetry/api';
import { createTimeoutFault } from '../bus-faults.js';
import { encodeJson } from '../codec.js';
import { planRetry } from '../core/retry.js';
import { type BusLog, silentLog } from '../log.js';
import type { BusHandler, BusMessage, MessageBus } from '../ports/message-bus.js';
import type {
  AnnouncementFilter,
  TypedReply,
  CallContext,
  CallOptions,
  PublishOptions,
  ServiceBus,
} from '../ports/service-bus.js';
import { toFault } from '../rpc.js';
import { Numbering, PendingAnnouncements, batchKey, createSubscriber } from './announcements.js';
import { BatchListeners } from './batch-listeners.js';
import { acceptNestPackets } from './nest-packets.js';
import { type OperationHandler, createRequestHandler } from './request-handler.js';
import { RequestBatches } from './request-batches.js';
import { LocalFirstRouter } from './local-first-router.js';
import { createSenderCheck } from './senders.js';
import { listen } from './subscriptions.js';
import { SpanKind, getTraceparent, runInSpan } from './tracing.js';
import { InvalidMessageLog } from './invalid-messages.js';
import { type Outcome, readReply } from './replies.js';
import { Tries } from './tries.js';

/** The sender in envelopes: `<node>/<service>`. All instances of a service share one queue, whose name is `service`. */
export interface BusIdentity {
  readonly node: NodeId;
  readonly service: string;
  /** If set, the bus checks that senders speak only for themselves. A worker subscribes only to the messages that it may receive. */
  readonly role?: NodeRole | undefined;
}

/** Default timeout of a request, including all tries (ms). */
export const callTimeoutMs = 5_000;
/** Default timeout of one try (ms). */
export const callTryMs = 2_000;

/** The typed bus of one service over any {@link MessageBus}. `close` also closes that bus. */
export class TypedServiceBus implements ServiceBus {
  readonly node: NodeId;
  readonly service: string;
  readonly role: NodeRole | undefined;
  readonly #from: string;
  readonly #numbering: Numbering;
  readonly #log: BusLog;
  readonly #invalid: InvalidMessageLog;
  readonly #tracer: Tracer | undefined;
  readonly #router = new LocalFirstRouter();
  readonly #batches: RequestBatches;
  readonly #pending = new PendingAnnouncements();
  readonly #batchListeners = new BatchListeners((kind, listener) => listen(this, kind, listener, { key: batchKey }));
  #closed = false;

  constructor(
    private readonly bus: MessageBus,
    identity: BusIdentity,
    private readonly clock: Clock,
    private readonly createId: () => string,
    options: { readonly log?: BusLog; readonly tracer?: Tracer | undefined } = {},
  ) {
    this.node = identity.node;
    this.service = identity.service;
    this.role = identity.role;
    this.#from = `${identity.node}/${identity.service}`;
    this.#numbering = new Numbering(createId());
    this.#log = options.log ?? silentLog;
    this.#invalid = new InvalidMessageLog(this.#log, clock);
    this.#tracer = options.tracer;
    this.#batches = new RequestBatches(clock, (...request) => this.#call(...request));
  }

  get connected(): boolean {
    return this.bus.connected;
  }

  get servers(): readonly string[] | undefined {
    return this.bus.servers;
  }

  onConnection(listener: (connected: boolean) => void): Cancel {
    return this.bus.onConnection(listener);
  }

  request<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    options: CallOptions = {},
  ): Promise<TypedReply<Reply>> {
    return runInSpan(this.#tracer, operation.name, { kind: SpanKind.CLIENT }, context.active(), () => {
      const { raw, timeoutMs = callTimeoutMs } = options;
      const traceparent = getTraceparent();
      if (options.isBatched !== true)
        return this.#call(operation, { payload: encodeJson(body), raw }, options, traceparent);
      const request = { operation, options: { ...options, timeoutMs }, json: JSON.stringify(body), raw, traceparent };
      return this.#batches.request(request) as Promise<TypedReply<Reply>>;
    });
  }

  publish<Body>(announcement: Announcement<Body>, body: Body, options: PublishOptions = {}): void {
    const ofAllKeys = this.#address(announcement.subject, options.node);
    const send = (key: string | undefined, payload: Uint8Array, traceparent?: string): void => {
      const envelope = Object.assign(
        this.#createEnvelope(announcement.name, traceparent),
        this.#numbering.takeNext(ofAllKeys),
      );
      this.bus
        .publish({ subject: insertKey(ofAllKeys, key), envelope, payload })
        .catch((error: unknown) => this.#logUnsent(announcement.name, toFault(error)));
    };
    const key = announcement.getKey?.(body);
    const traceparent = getTraceparent();
    if (options.isBatched === true)
      return this.#pending.add(ofAllKeys, { key, json: JSON.stringify(body), traceparent }, send);
    this.#pending.flush();
    send(key, encodeJson(body), traceparent);
  }

  async subscribe<Body>(
    announcement: Announcement<Body>,
    listener: (body: Body, context: CallContext) => void,
    { key, from }: AnnouncementFilter = {},
  ): Promise<Cancel> {
    const checkSender = this.role && createSenderCheck(announcement, this.#log);
    const subscriber = createSubscriber(announcement, listener, this.#log, this.#invalid, checkSender);
    const isForBatches = key !== undefined && key !== batchKey && this.role !== 'worker';
    const leaveBatches = isForBatches ? this.#batchListeners.add(announcement, key, listener) : undefined;
    const subscribed = this.#subscribe(announcement, insertKey(announcement.subject, key), { from }, subscriber);
    subscribed.catch(() => leaveBatches?.());
    const cancel = await subscribed;
    return () => (leaveBatches?.(), cancel());
  }

  async handle<Request, Reply>(
    operation: Operation<Request, Reply>,
    handler: OperationHandler<Request, Reply>,
  ): Promise<Cancel> {
    const checkSender = this.role && createSenderCheck(operation, this.#log);
    const queue = operation.queue ? this.service : undefined;
    const busHandler = acceptNestPackets(
      createRequestHandler(operation, handler, this.#tracer, this.#log, checkSender),
    );
    const cancel = await this.#subscribe(operation, operation.subject, { queue }, this.#nameSender(busHandler));
    if (operation.near === undefined) return cancel;
    const cancelNear = await this.#subscribe(operation, operation.near, {}, busHandler);
    return () => (cancel(), cancelNear());
  }

  /** Waits for running handlers, then closes the bus. */
  async close(): Promise<void> {
    this.#pending.flush();
    await this.bus.close();
    this.#closed = true;
  }

  async #call<Request, Reply>(
    operation: Operation<Request, Reply>,
    data: Pick<BusMessage, 'payload' | 'raw'>,
    options: CallOptions,
    traceparent?: string,
  ): Promise<TypedReply<Reply>> {
    const message: BusMessage = {
      subject: this.#address(operation.subject, options.node),
      envelope: this.#createEnvelope(operation.name, traceparent),
      ...data,
    };
    const timeoutMs = options.timeoutMs ?? callTimeoutMs;
    const tries = new Tries<Reply>(this.clock, timeoutMs);
    const near =
      options.node === undefined ? await this.#requestLocal(operation, message, timeoutMs, options, tries) : undefined;
    return near ?? this.#requestAny(operation, message, options, tries);
  }

  /**
   * Sends the request once to the service on this node. Returns undefined if the caller should try other nodes. At least half of
   * `timeoutMs` then remains for the other nodes.
   */
  async #requestLocal<Request, Reply>(
    operation: Operation<Request, Reply>,
    message: BusMessage,
    timeoutMs: number,
    { tryMs = callTryMs }: CallOptions,
    tries: Tries<Reply>,
  ): Promise<TypedReply<Reply> | undefined> {
    const subject = this.#router.findSubject(operation, this.node, this.clock.monotonic());
    // The broker would report that a worker has no such service, but only after the whole request has crossed the link.
    if (subject === undefined || this.#findSenders(operation) === undefined) return undefined;
    tries.add(this.#try(operation, { ...message, subject: this.#address(subject) }, timeoutMs));
    const waitMs = Math.min(tryMs, timeoutMs / 2);
    const outcome = (await tries.waitForNext(waitMs)) ?? toTimeout(message, waitMs);
    if (outcome.fault === undefined) return outcome.reply;
    const { fault } = outcome;
    if (fault.code === 'BUS_UNAVAILABLE') return undefined;
    if (!this.#router.skipAfterFault(operation.name, fault.code, this.clock.monotonic())) throw fault;
    return undefined;
  }

  /** Sends the message to the service on any node. Repeats it until there is a reply or a permanent fault, or until the deadline. */
  async #requestAny<Request, Reply>(
    operation: Operation<Request, Reply>,
    message: BusMessage,
    { tryMs = callTryMs, once = false }: CallOptions,
    tries: Tries<Reply>,
  ): Promise<TypedReply<Reply>> {
    for (let made = 1; ; made += 1) {
      const { leftMs } = tries;
      tries.add(this.#try(operation, message, leftMs));
      const first = await tries.waitForNext(Math.min(tryMs, leftMs));
      const arrived = first ?? (once ? undefined : await this.#waitForLink(tries, tryMs));
      const outcome = arrived ?? toTimeout(message, Math.min(tryMs, leftMs));
      if (outcome.fault === undefined) return outcome.reply;
      const next = planRetry(outcome.fault.code, made, tries.leftMs);
      if (once || !next.again || this.#closed) throw outcome.fault;
      const late = await tries.waitForNext(next.pauseMs);
      if (late !== undefined && late.fault === undefined) return late.reply;
    }
  }

  /**
   * Waits for a request or a reply that is still on a slow link, where a repetition would only add to the queue. The link is empty after a
   * round trip. If that was slow, the request may have only just arrived, so the service gets up to `tryMs` again.
   */
  async #waitForLink<Reply>(tries: Tries<Reply>, tryMs: number): Promise<Outcome<Reply> | undefined> {
    const from = this.clock.monotonic();
    if (tries.leftMs <= 0) return undefined;
    let isFlushed = false;
    const flushing = succeeds(this.bus.flush()).then((hasSucceeded) => (isFlushed = hasSucceeded));
    const arrived = await tries.waitForNext(tries.leftMs, flushing);
    const now = this.clock.monotonic();
    const againMs = isFlushed ? Math.min(now - from, tryMs, tries.leftMs) : 0;
    return arrived ?? (againMs > 0 ? tries.waitForNext(againMs) : undefined);
  }

  async #try<Reply>(
    operation: Operation<unknown, Reply>,
    message: BusMessage,
    timeoutMs: number,
  ): Promise<Outcome<Reply>> {
    try {
      const reply = await this.bus.request(message, { timeoutMs });
      return readReply(operation, message.subject, reply, this.#invalid);
    } catch (error) {
      return { fault: toFault(error) };
    }
  }

  /** If any node can reply to a service, only this header identifies the sender of an invalid reply. */
  #nameSender(handler: BusHandler): BusHandler {
    const headers = { 'das-from': this.#from };
    return async (message, wantsReply) => {
      const reply = await handler(message, wantsReply);
      const isNeeded = message.envelope.id !== undefined && parseReceiver(message.subject) === undefined;
      return reply && isNeeded ? { ...reply, headers } : reply;
    };
  }

  #createEnvelope(type: string, traceparent: string | undefined): BusMessage['envelope'] {
    const head = { id: this.createId(), type, from: this.#from, sentAt: this.clock.now() };
    return traceparent === undefined ? head : { ...head, traceparent };
  }

  /** Returns the subject of a message from this node. */
  #address(subject: string, receiver: string = this.node): string {
    return `${insertNode(subject, receiver)}.${this.node}`;
  }

  /** Returns the filter for the senders of a message. Returns undefined if this node may not receive it. */
  #findSenders(message: Operation<unknown, unknown> | Announcement<unknown>): string | undefined {
    return findSenderFilter(message, this.role === 'worker' ? 'worker' : 'authority', this.node);
  }

  /** A worker runs the same services as other nodes, and omits some subscriptions. For other roles, a refusal is an error in the log. */
  async #subscribe(
    message: Operation<unknown, unknown> | Announcement<unknown>,
    subject: string,
    { queue, from }: { readonly queue?: string | undefined; readonly from?: NodeId | undefined },
    handler: BusHandler,
  ): Promise<Cancel> {
    const sender = this.#findSenders(message);
    if (sender === undefined) return () => undefined;
    const filter = `${insertNode(subject, this.node)}.${from ?? sender}`;
    const subscription = await this.bus.subscribe(filter, queue === undefined ? {} : { queue }, handler);
    const warn = (err: unknown): void => this.#log.warn({ err }, 'could not close a subscription');
    return () => void subscription.close().catch(warn);
  }

  /**
   * Logs why an announcement was not sent. A lost connection is not logged, because announcements may be lost. Any other fault is a bug.
   */
  #logUnsent(name: string, fault: Fault): void {
    if (fault.code !== 'BUS_UNAVAILABLE')
      this.#log.warn({ announcement: name, err: fault }, 'could not publish an announcement');
  }
}

const toTimeout = (message: BusMessage, timeoutMs: number): Outcome<never> => ({
  fault: createTimeoutFault(message.subject, timeoutMs),
});
