import { type Fault, formatReplySubject, limits, parseReceiver, parseSender } from '@das/contracts';
import { type Cancel, getErrorMessage } from '@das/kernel';
import {
  type Msg,
  type MsgHdrs,
  type NatsConnection,
  NoRespondersError,
  Nuid,
  PermissionViolationError,
  RequestError,
  type RequestOptions,
  TimeoutError,
} from '@nats-io/nats-core';
import { MsgHdrsImpl } from '@nats-io/nats-core/internal';
import { joinRaw } from '../codec.js';
import {
  createBusUnavailableFault,
  createForbiddenFault,
  createNoResponderFault,
  createTimeoutFault,
} from '../bus-faults.js';
import { ConnectionListeners } from '../connection-listeners.js';
import { matchesSubject } from '../core/subjects.js';
import { type HeaderList, encodeHeaders, readHeaders, refuseTooLarge, encodeReplyHeaders } from '../headers.js';
import { type BusLog, silentLog } from '../log.js';
import type { BusHandler, BusMessage, MessageBus, Reply, Subscription } from '../ports/message-bus.js';
import { isTokenInbox, mayReplyTo } from '../reply-rule.js';
import { createErrorReply } from '../rpc.js';
import { RunningHandlers } from '../running-handlers.js';

/**
 * A message bus over one NATS connection. It does not buffer messages: if the server is unavailable, sending fails at once with
 * BUS_UNAVAILABLE.
 */
export class NatsMessageBus implements MessageBus {
  readonly #status = new ConnectionListeners();
  readonly #open = new Set<Subscription>();
  readonly #waiting = new Set<(error: Error) => void>();
  #closing: Promise<void> | undefined;

  /**
   * @param verifiesSenders whether the server permits only subjects that end in the name of the sender
   * @param acceptsToken whether such a server also has clients with the cluster's token
   */
  constructor(
    readonly connection: NatsConnection,
    private readonly log: BusLog = silentLog,
    private readonly verifiesSenders = false,
    private readonly acceptsToken = false,
  ) {
    void this.#watch();
  }

  get connected(): boolean {
    return this.#status.connected;
  }

  get servers(): readonly string[] | undefined {
    const { info } = this.connection;
    return info?.cluster === undefined ? undefined : (info.connect_urls ?? []);
  }

  onConnection(listener: (connected: boolean) => void): Cancel {
    return this.#status.add(listener);
  }

  async flush(): Promise<void> {
    if (!this.connected) throw createBusUnavailableFault('not connected');
    await this.connection.flush();
  }

  async publish(sent: BusMessage): Promise<void> {
    const message = joinRaw(sent);
    const headers = this.#createHeaders(message);
    try {
      this.connection.publish(message.subject, message.payload, { headers: toNatsHeaders(headers) });
    } catch (error) {
      throw createBusUnavailableFault(getErrorMessage(error));
    }
  }

  async request(sent: BusMessage, options: { readonly timeoutMs: number }): Promise<BusMessage> {
    const message = joinRaw(sent);
    const headers = toNatsHeaders(this.#createHeaders(message));
    const timeout = Math.max(1, options.timeoutMs);
    try {
      return toMessage(await this.#request(message, { timeout, headers }));
    } catch (error) {
      throw toRequestFault(error, message.subject, timeout);
    }
  }

  /** A request to one node gets a reply subject of its own, on which no other worker can publish. */
  #request({ subject, payload }: BusMessage, options: RequestOptions): Promise<Msg> {
    const receiver = this.verifiesSenders ? parseReceiver(subject) : undefined;
    if (receiver === undefined) return this.connection.request(subject, payload, options);
    // The IDs of one generator are a counter. The executor of the receiver could predict them, and reply in place of another service.
    const reply = formatReplySubject(parseSender(subject), new Nuid().next(), receiver);
    // The client library never settles such a request if the connection closes.
    return new Promise((resolve, reject) => {
      const replied = this.connection.request(subject, payload, { ...options, noMux: true, reply });
      this.#waiting.add(reject);
      void replied.then(resolve, reject).finally(() => this.#waiting.delete(reject));
    });
  }

  async subscribe(subject: string, options: { readonly queue?: string }, handler: BusHandler): Promise<Subscription> {
    if (this.#closing !== undefined) throw createBusUnavailableFault('the connection is closed');
    const running = new RunningHandlers();
    const callback = (error: Error | null, msg: Msg): void => {
      if (error) this.log.error({ subject, err: error }, 'the server rejected a subscription');
      else if (this.#accept(msg, subject)) void this.#deliver(msg, running, handler);
    };
    const open = () => this.connection.subscribe(subject, { queue: options.queue, callback });
    let subscription = open();
    // The client library forgets a rejected subscription. A server that gets new permissions closes the connection, so the next one may permit it.
    const stopRenewing = this.#status.add((connected) => {
      if (connected && subscription.isClosed() && !this.connection.isClosed()) subscription = open();
    });
    const own: Subscription = {
      close: async () => {
        if (!this.#open.delete(own)) return;
        stopRenewing();
        // Draining a subscription requires a connection. Without a connection, the subscription is removed at once.
        if (this.connected) await subscription.drain().catch(() => undefined);
        else subscription.unsubscribe();
        await running.waitForEnd();
      },
    };
    this.#open.add(own);
    await this.connection.flush().catch((error: unknown) => {
      // If the connection is only interrupted, this error can be ignored: after a reconnect, the client library sends all subscriptions
      // again.
      if (this.connection.isClosed()) throw createBusUnavailableFault(getErrorMessage(error));
    });
    return own;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await Promise.all([...this.#open].map((subscription) => subscription.close()));
    if (this.connected) await this.connection.flush().catch(() => undefined);
    this.#status.end();
    await this.connection.close();
  }

  /** Drops a message with a foreign reply subject. Also drops one that JetStream has delivered to a subscription for other subjects. */
  #accept({ subject, reply }: Msg, filter: string): boolean {
    const mayReply =
      !reply || mayReplyTo(subject, reply, this.verifiesSenders) || (this.acceptsToken && isTokenInbox(reply));
    if (mayReply && matchesSubject(filter, subject)) return true;
    const fields = { audit: true, address: parseSender(subject), action: subject, object: reply, outcome: 'refused' };
    this.log.warn(fields, `dropped a message on ${subject}: its subject or its reply subject is not permitted`);
    return false;
  }

  async #deliver(msg: Msg, running: RunningHandlers, handler: BusHandler): Promise<void> {
    const wantsReply = msg.reply !== undefined && msg.reply !== '';
    try {
      const reply = await running.track(() => handler(toMessage(msg), wantsReply));
      if (wantsReply) this.#reply(msg, reply ?? { payload: new Uint8Array(0) });
    } catch (error) {
      if (wantsReply) this.#reply(msg, createErrorReply(error));
      else this.log.error({ subject: msg.subject, err: error }, 'handler failed');
    }
  }

  /**
   * Sends a reply. If sending fails, e.g. because the reply is too large, logs the error and tries to send the error to the caller instead.
   */
  #reply(msg: Msg, sent: Reply): void {
    try {
      const reply = joinRaw(sent);
      const headers = encodeReplyHeaders(reply);
      refuseTooLarge(msg.subject, headers, reply, this.#getBytesMax());
      msg.respond(reply.payload, { headers: toNatsHeaders(headers) });
    } catch (error) {
      this.log.warn({ subject: msg.subject, err: error }, 'a reply could not be sent');
      if (!this.connection.isClosed()) {
        const short = createErrorReply(error);
        msg.respond(short.payload, { headers: toNatsHeaders(encodeReplyHeaders(short)) });
      }
    }
  }

  #createHeaders(message: BusMessage): HeaderList {
    if (!this.connected) throw createBusUnavailableFault('not connected');
    const headers = encodeHeaders(message);
    refuseTooLarge(message.subject, headers, message, this.#getBytesMax());
    return headers;
  }

  #getBytesMax(): number {
    return Math.min(this.connection.info?.max_payload ?? limits.payloadBytesMax, limits.payloadBytesMax);
  }

  async #watch(): Promise<void> {
    for await (const status of this.connection.status()) {
      if (status.type === 'disconnect') this.#status.set(false);
      else if (status.type === 'reconnect') this.#status.set(true);
      else if (status.type === 'error') this.log.warn({ err: status.error }, 'the message bus reported an error');
    }
    this.#status.set(false);
    for (const reject of this.#waiting) reject(new Error('the connection is closed'));
  }
}

/**
 * Creates the headers without the `append` method of the client library. That method validates every name, which is unnecessary for the
 * names of this product.
 */
function toNatsHeaders(list: HeaderList): MsgHdrs {
  return MsgHdrsImpl.fromRecord(Object.fromEntries(list.map(([name, value]) => [name, [value]])));
}

function toMessage(msg: Msg): BusMessage {
  const head = msg.headers === undefined ? { envelope: {} } : readHeaders(listFirstValues(msg.headers));
  return { subject: msg.subject, payload: msg.data, ...head };
}

function* listFirstValues(headers: Iterable<[string, string[]]>): Generator<[string, string]> {
  for (const [name, values] of headers) if (values[0] !== undefined) yield [name, values[0]];
}

/** Converts an error of the client library to a fault. */
function toRequestFault(thrown: unknown, subject: string, timeoutMs: number): Fault {
  if (thrown instanceof TimeoutError) return createTimeoutFault(subject, timeoutMs);
  if (thrown instanceof NoRespondersError || (thrown instanceof RequestError && thrown.isNoResponders())) {
    return createNoResponderFault(subject);
  }
  if (thrown instanceof Error && [thrown, thrown.cause].some((error) => error instanceof PermissionViolationError))
    return createForbiddenFault(subject);
  return createBusUnavailableFault(getErrorMessage(thrown));
}
