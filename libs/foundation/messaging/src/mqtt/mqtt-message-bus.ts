import type { Cancel } from '@das/kernel';
import type { IPublishPacket } from 'mqtt';
import { createBusUnavailableFault } from '../bus-faults.js';
import { ConnectionListeners } from '../connection-listeners.js';
import { type BusLog, silentLog } from '../log.js';
import type { BusHandler, BusMessage, MessageBus, Reply, Subscription } from '../ports/message-bus.js';
import { mayReplyTo } from '../reply-rule.js';
import { createErrorReply } from '../rpc.js';
import { RunningHandlers } from '../running-handlers.js';
import { MqttConnection, type ReplyAddress, inboxId } from './mqtt-connection.js';
import { type MqttOptions, openClient } from './open-client.js';
import { isPublishable, toFilter, toMessage, toSubject } from './packets.js';

/** Pause between two tries to reconnect (ms). */
const reconnectWaitMs = 200;

/** A subscription at the broker. A connection can have only one for each filter, so handlers with the same filter share it. */
interface Filter {
  readonly id: number;
  readonly isQueue: boolean;
  readonly handlers: Set<BusHandler>;
  readonly subscribed: Promise<void> | undefined;
}

/**
 * Connects to an MQTT 5 broker. If the connection is lost later, the bus tries to reconnect until it succeeds. It does not buffer messages:
 * without a connection, sending fails at once with BUS_UNAVAILABLE.
 * @throws MqttConnectError; Fault BUS_UNAVAILABLE if the broker refuses subscriptions.
 */
export async function connectMqtt(options: MqttOptions): Promise<MessageBus> {
  const bus = new MqttMessageBus(options, options.log ?? silentLog);
  await bus.connect();
  return bus;
}

class MqttMessageBus implements MessageBus {
  readonly #status = new ConnectionListeners();
  readonly #open = new Set<Subscription>();
  readonly #filters = new Map<string, Filter>();
  /** Unlike `#filters`, it keeps a filter until the broker has confirmed its removal. */
  readonly #filtersById = new Map<number, Filter>();
  #lastId = inboxId;
  #connection: MqttConnection | undefined;
  #cancelReconnect: Cancel | undefined;
  #closing: Promise<void> | undefined;

  constructor(
    private readonly options: MqttOptions,
    private readonly log: BusLog,
  ) {}

  get connected(): boolean {
    return this.#status.connected;
  }

  onConnection(listener: (connected: boolean) => void): Cancel {
    return this.#status.add(listener);
  }

  /** Opens a connection. Reports it only when the broker knows all subscriptions. */
  async connect(): Promise<void> {
    const open = await openClient(this.options);
    const connection: MqttConnection = new MqttConnection(open, this.options.clock, (id, packet) =>
      this.#dispatch(connection, id, packet),
    );
    if (this.#closing !== undefined) return connection.close();
    this.#connection = connection;
    try {
      const restored = [...this.#filters].map(([text, { id }]) => connection.subscribe(text, id));
      await Promise.all([connection.listen(), ...restored]);
    } catch (error) {
      await connection.close();
      throw error;
    }
    if (open.client.connected && this.#closing === undefined) this.#status.set(true);
    void connection.ended.then(() => this.#reconnect());
  }

  /** The client library has no ping on demand, but a broker also confirms the end of a subscription that does not exist. */
  async flush(): Promise<void> {
    await this.#getConnection().unsubscribe('das/flush');
  }

  async publish(message: BusMessage): Promise<void> {
    this.#getConnection().publish(message);
  }

  async request(message: BusMessage, options: { readonly timeoutMs: number }): Promise<BusMessage> {
    return this.#getConnection().request(message, options.timeoutMs);
  }

  async subscribe(subject: string, { queue }: { readonly queue?: string }, handler: BusHandler): Promise<Subscription> {
    if (this.#closing !== undefined) throw createBusUnavailableFault('the connection is closed');
    const text = toFilter(subject, queue);
    const filter = this.#filters.get(text) ?? this.#addFilter(text, queue !== undefined);
    const running = new RunningHandlers();
    const tracked: BusHandler = (message, wantsReply) => running.track(() => handler(message, wantsReply));
    const own: Subscription = {
      close: async () => {
        if (!this.#open.delete(own)) return;
        if (filter.handlers.size === 1) await this.#removeFilter(text, filter);
        filter.handlers.delete(tracked);
        await running.waitForEnd();
      },
    };
    filter.handlers.add(tracked);
    this.#open.add(own);
    await filter.subscribed?.catch(async (error: unknown) => {
      await own.close();
      throw error;
    });
    return own;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#cancelReconnect?.();
    await Promise.all([...this.#open].map((subscription) => subscription.close()));
    this.#status.end();
    await this.#connection?.close();
  }

  /** Logs a reason only once, because the bus tries five times per second. */
  #reconnect(lastReason?: string): void {
    this.#status.set(false);
    if (this.#closing !== undefined) return;
    this.#cancelReconnect = this.options.clock.callAfter(reconnectWaitMs, () => {
      this.connect().catch((error: unknown) => {
        if (String(error) !== lastReason) this.log.warn({ err: error }, 'cannot reconnect to the MQTT broker yet');
        this.#reconnect(String(error));
      });
    });
  }

  #getConnection(): MqttConnection {
    if (this.connected && this.#connection !== undefined) return this.#connection;
    throw createBusUnavailableFault('not connected');
  }

  #addFilter(text: string, isQueue: boolean): Filter {
    const id = (this.#lastId += 1);
    const filter: Filter = { id, isQueue, handlers: new Set(), subscribed: this.#connection?.subscribe(text, id) };
    this.#filters.set(text, filter);
    this.#filtersById.set(id, filter);
    return filter;
  }

  async #removeFilter(text: string, { id }: Filter): Promise<void> {
    this.#filters.delete(text);
    await this.#connection?.unsubscribe(text);
    this.#filtersById.delete(id);
  }

  #dispatch(connection: MqttConnection, id: number, packet: IPublishPacket): void {
    const filter = this.#filtersById.get(id);
    if (filter === undefined) return;
    const topic = packet.properties?.responseTopic;
    // Any client can name any topic. After a reply to an invalid one, the broker would close the connection.
    if (topic !== undefined && !(isPublishable(topic) && mayReplyTo(toSubject(packet.topic), toSubject(topic), false)))
      return this.log.warn({ topic: packet.topic }, 'ignored a request with an invalid response topic');
    for (const handler of [...filter.handlers].slice(0, filter.isQueue ? 1 : undefined)) {
      // The members of a queue take turns.
      if (filter.isQueue && filter.handlers.delete(handler)) filter.handlers.add(handler);
      void this.#deliver(connection, packet, handler);
    }
  }

  async #deliver(connection: MqttConnection, packet: IPublishPacket, handler: BusHandler): Promise<void> {
    const { responseTopic: topic, correlationData } = packet.properties ?? {};
    const send = (reply: Reply): void => {
      if (topic !== undefined) this.#reply(connection, { topic, correlationData }, reply);
    };
    try {
      send((await handler(toMessage(packet), topic !== undefined)) ?? { payload: new Uint8Array(0) });
    } catch (error) {
      if (topic === undefined) this.log.error({ topic: packet.topic, err: error }, 'handler failed');
      else send(createErrorReply(error));
    }
  }

  /** If the reply cannot be sent, for example because it is too large, the caller gets that error instead. */
  #reply(connection: MqttConnection, to: ReplyAddress, reply: Reply): void {
    try {
      connection.reply(to, reply);
    } catch (error) {
      this.log.warn({ err: error }, 'a reply could not be sent');
      connection.reply(to, createErrorReply(error));
    }
  }
}
