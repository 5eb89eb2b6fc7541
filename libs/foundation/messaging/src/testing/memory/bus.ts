import type { Cancel } from '@das/kernel';
import { createBusUnavailableFault } from '../../bus-faults.js';
import { refuseTooLarge, encodeReplyHeaders } from '../../headers.js';
import type { BusHandler, BusMessage, MessageBus, Reply, Subscription } from '../../ports/message-bus.js';
import { createErrorReply } from '../../rpc.js';
import { RunningHandlers } from '../../running-handlers.js';
import type { ConnectionListeners } from '../../connection-listeners.js';

/** One subscription. `deliver` runs the handler and resolves to its reply. */
export interface MemorySubscriber {
  readonly subject: string;
  readonly queue: string | undefined;
  readonly deliver: (message: BusMessage, wantsReply: boolean) => Promise<Reply | undefined>;
}

/** The server of a connection. */
interface Hub {
  readonly status: ConnectionListeners;
  add(subscriber: MemorySubscriber): Cancel;
  publish(message: BusMessage): void;
  request(message: BusMessage, timeoutMs: number): Promise<BusMessage>;
}

/** One connection to a `MemoryHub`. */
export class MemoryBus implements MessageBus {
  readonly #open = new Set<Subscription>();
  #closing: Promise<void> | undefined;
  #closed = false;

  constructor(private readonly hub: Hub) {}

  get connected(): boolean {
    return this.hub.status.connected && !this.#closed;
  }

  onConnection(listener: (connected: boolean) => void): Cancel {
    return this.hub.status.add((connected) => {
      if (!this.#closed) listener(connected);
    });
  }

  async flush(): Promise<void> {
    this.#requireOpen();
  }

  async publish(message: BusMessage): Promise<void> {
    this.#requireOpen();
    this.hub.publish(message);
  }

  async request(message: BusMessage, options: { readonly timeoutMs: number }): Promise<BusMessage> {
    this.#requireOpen();
    return this.hub.request(message, options.timeoutMs);
  }

  async subscribe(subject: string, options: { readonly queue?: string }, handler: BusHandler): Promise<Subscription> {
    this.#requireOpen();
    const running = new RunningHandlers();
    const remove = this.hub.add({
      subject,
      queue: options.queue,
      deliver: (message, wantsReply) => this.#run(running, message, wantsReply, handler),
    });
    const own: Subscription = {
      close: async () => {
        if (!this.#open.delete(own)) return;
        remove();
        await running.waitForEnd();
      },
    };
    this.#open.add(own);
    return own;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Sets `#closed` last, so that running handlers can use the bus until they have finished. */
  async #close(): Promise<void> {
    await Promise.all([...this.#open].map((subscription) => subscription.close()));
    this.#closed = true;
  }

  async #run(
    running: RunningHandlers,
    message: BusMessage,
    wantsReply: boolean,
    handler: BusHandler,
  ): Promise<Reply | undefined> {
    try {
      const reply = await running.track(() => handler(message, wantsReply));
      if (reply !== undefined && wantsReply) refuseTooLarge(message.subject, encodeReplyHeaders(reply), reply);
      return reply;
    } catch (error) {
      return createErrorReply(error);
    }
  }

  #requireOpen(): void {
    if (this.#closed) throw createBusUnavailableFault('the connection is closed');
  }
}
