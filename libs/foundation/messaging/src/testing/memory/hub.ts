import type { Cancel, Clock } from '@das/kernel';
import { createBusUnavailableFault, createNoResponderFault, createTimeoutFault } from '../../bus-faults.js';
import { joinRaw } from '../../codec.js';
import { ConnectionListeners } from '../../connection-listeners.js';
import { matchesSubject } from '../../core/subjects.js';
import { type HeaderList, encodeHeaders, readHeaders, refuseTooLarge, encodeReplyHeaders } from '../../headers.js';
import type { BusMessage } from '../../ports/message-bus.js';
import { type MemorySubscriber, MemoryBus } from './bus.js';

/**
 * A message server in memory, for tests. Its buses exchange messages within one process, and behave like buses that are connected to NATS.
 */
export class MemoryHub {
  readonly status = new ConnectionListeners();
  readonly #subscribers = new Set<MemorySubscriber>();
  #deliveries = 0;

  /** `clock` measures the timeouts of requests. */
  constructor(private readonly clock: Clock) {}

  connect(): MemoryBus {
    return new MemoryBus(this);
  }

  /** Simulates an outage of the server. Sending fails and messages in transit are lost, but subscriptions are kept. */
  stop(): void {
    this.status.set(false);
  }
  start(): void {
    this.status.set(true);
  }

  add(subscriber: MemorySubscriber): Cancel {
    this.#subscribers.add(subscriber);
    return () => void this.#subscribers.delete(subscriber);
  }

  publish(message: BusMessage): void {
    const copy = this.#toReceived(message);
    for (const to of this.#pickReceivers(message.subject)) this.#runLater(() => void to.deliver(copy, false));
  }

  request(message: BusMessage, timeoutMs: number): Promise<BusMessage> {
    const copy = this.#toReceived(message);
    const receivers = this.#pickReceivers(message.subject);
    if (receivers.length === 0) return Promise.reject(createNoResponderFault(message.subject));
    return new Promise((resolve, reject) => {
      const cancel = this.clock.callAfter(timeoutMs, () => reject(createTimeoutFault(message.subject, timeoutMs)));
      for (const to of receivers) {
        this.#runLater(async () => {
          const reply = joinRaw((await to.deliver(copy, true)) ?? { payload: new Uint8Array(0) });
          if (!this.status.connected) return;
          cancel();
          resolve(copyAsReceived(message.subject, encodeReplyHeaders(reply), reply.payload));
        });
      }
    });
  }

  /** Runs `act` after the caller's current code has finished. So no message is handled before `publish` returns. */
  #runLater(act: () => unknown): void {
    queueMicrotask(() => {
      if (this.status.connected) act();
    });
  }

  /** Returns every subscriber without a queue, and one subscriber of each queue. The subscribers of a queue take turns. */
  #pickReceivers(subject: string): MemorySubscriber[] {
    const all: MemorySubscriber[] = [];
    const queues = new Map<string, MemorySubscriber[]>();
    for (const subscriber of this.#subscribers) {
      if (!matchesSubject(subscriber.subject, subject)) continue;
      if (subscriber.queue === undefined) all.push(subscriber);
      else queues.set(subscriber.queue, [...(queues.get(subscriber.queue) ?? []), subscriber]);
    }
    this.#deliveries += 1;
    for (const members of queues.values()) {
      const chosen = members[this.#deliveries % members.length];
      if (chosen !== undefined) all.push(chosen);
    }
    return all;
  }

  #toReceived(sent: BusMessage): BusMessage {
    if (!this.status.connected) throw createBusUnavailableFault('not connected');
    const message = joinRaw(sent);
    const headers = encodeHeaders(message);
    refuseTooLarge(message.subject, headers, message);
    return copyAsReceived(message.subject, headers, message.payload);
  }
}

/** Copies a message as if it had been sent over a network. The sender can then reuse its buffer. */
function copyAsReceived(subject: string, headers: HeaderList, payload: Uint8Array): BusMessage {
  return { subject, payload: new Uint8Array(payload), ...readHeaders(headers) };
}
