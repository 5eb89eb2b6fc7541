import { type Cancel, type Clock, withTimeout } from '@das/kernel';
import { createTimeoutFault } from './bus-faults.js';
import { type HeaderList, encodeHeaders, encodeReplyHeaders, readHeaders, refuseTooLarge } from './headers.js';
import type { BusHandler, BusMessage, MessageBus, Reply, Subscription } from './ports/message-bus.js';
import { createErrorReply } from './rpc.js';
import { RunningHandlers } from './running-handlers.js';

type Data = Pick<Reply, 'payload' | 'raw'>;

/** Handles a request in this process and returns the reply. Errors of the handler become error replies. */
type LocalHandler = (message: BusMessage) => Promise<Reply>;

/** The request handlers of all services in this process, by subject. */
export class LocalHandlers {
  readonly #handlers = new Map<string, Set<LocalHandler>>();

  add(subject: string, handler: LocalHandler): Cancel {
    const handlers = this.#handlers.get(subject) ?? new Set();
    this.#handlers.set(subject, handlers.add(handler));
    return () => {
      handlers.delete(handler);
      if (handlers.size === 0) this.#handlers.delete(subject);
    };
  }

  /**
   * Returns the handler for a subject, or for all its senders, if there is exactly one. If there are several, returns undefined, because the
   * NATS server must then choose one of them.
   */
  find(subject: string): LocalHandler | undefined {
    const handlers =
      this.#handlers.get(subject) ?? this.#handlers.get(`${subject.slice(0, subject.lastIndexOf('.'))}.*`);
    return handlers?.size === 1 ? [...handlers][0] : undefined;
  }
}

/**
 * Delivers a request within this process if the handler of the request runs here. Sends all other messages through `bus`. The services of a
 * node usually share one process, so most of their requests need no server (docs/adr/0012-the-message-bus.md).
 * If the connection to the NATS server is lost, requests within this process fail too. Otherwise, a disconnected node could continue to act
 * as leader.
 */
export class InProcessBus implements MessageBus {
  readonly #open = new Set<Subscription>();

  constructor(
    private readonly bus: MessageBus,
    private readonly local: LocalHandlers,
    private readonly clock: Clock,
  ) {}

  get connected(): boolean {
    return this.bus.connected;
  }

  get servers(): readonly string[] | undefined {
    return this.bus.servers;
  }

  onConnection(listener: (connected: boolean) => void): Cancel {
    return this.bus.onConnection(listener);
  }

  flush(): Promise<void> {
    return this.bus.flush();
  }

  publish(message: BusMessage): Promise<void> {
    return this.bus.publish(message);
  }

  async request(message: BusMessage, options: { readonly timeoutMs: number }): Promise<BusMessage> {
    const handler = this.local.find(message.subject);
    if (handler === undefined || !this.connected) return this.bus.request(message, options);
    const received = toReceived(message.subject, encodeHeaders(message), message);
    const fail = () => Promise.reject(createTimeoutFault(message.subject, options.timeoutMs));
    const reply = await withTimeout(this.clock, options.timeoutMs, handler(received), fail);
    return toReceived(message.subject, encodeReplyHeaders(reply), reply);
  }

  async subscribe(subject: string, options: { readonly queue?: string }, handler: BusHandler): Promise<Subscription> {
    const subscription = await this.bus.subscribe(subject, options, handler);
    if (options.queue !== undefined || /\*\.|>/.test(subject)) return subscription;
    const running = new RunningHandlers();
    const remove = this.local.add(subject, (message) => handleLocally(running, message, handler));
    const own: Subscription = {
      close: async () => {
        this.#open.delete(own);
        remove();
        await Promise.all([subscription.close(), running.waitForEnd()]);
      },
    };
    this.#open.add(own);
    return own;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open].map((subscription) => subscription.close()));
    await this.bus.close();
  }
}

async function handleLocally(running: RunningHandlers, message: BusMessage, handler: BusHandler): Promise<Reply> {
  // Start the handler only after the caller's current code has finished, as if the request had been sent to a server.
  await Promise.resolve();
  try {
    const reply = (await running.track(() => handler(message, true))) ?? { payload: new Uint8Array(0) };
    refuseTooLarge(message.subject, encodeReplyHeaders(reply), reply);
    return reply;
  } catch (error) {
    return createErrorReply(error);
  }
}

/**
 * Returns the message as its receiver would get it from the NATS server.
 * @throws Fault PAYLOAD_TOO_LARGE if the message exceeds the size limit of the server. The limit applies here too, because the caller may
 * send the request again through the server.
 */
function toReceived(subject: string, headers: HeaderList, { payload, raw }: Data): BusMessage {
  const data = { payload, raw };
  refuseTooLarge(subject, headers, data);
  return { subject, ...data, ...readHeaders(headers) };
}
