import { Fault, limits } from '@das/contracts';
import { type Clock, getErrorMessage, withTimeout } from '@das/kernel';
import type { IPublishPacket, MqttClient } from 'mqtt';
import { createBusUnavailableFault, createNoResponderFault, createTimeoutFault } from '../bus-faults.js';
import { joinRaw } from '../codec.js';
import { type HeaderList, encodeHeaders, encodeReplyHeaders, refuseTooLarge } from '../headers.js';
import type { BusMessage, Reply } from '../ports/message-bus.js';
import type { OpenClient } from './open-client.js';
import { isPublishable, toMessage, toTopic, toUserProperties } from './packets.js';

/** The sender of a request expects the reply on `topic`, with the same correlation data. */
export interface ReplyAddress {
  readonly topic: string;
  readonly correlationData?: Buffer;
}

interface OpenRequest {
  readonly send: () => void;
  readonly end: (outcome: BusMessage | Fault) => void;
}

/** The subscription identifier of the replies. Other subscriptions have higher ones. */
export const inboxId = 1;
/** The reason code of PUBACK if no subscription matches. Codes from `refused` on are errors. */
const ackCodes = { noSubscriber: 0x10, refused: 0x80 } as const;
/** Room in a packet for the fixed fields and the response topic (bytes). */
const packetOverheadBytes = 512;
/** Maximum time to send the last packets before the connection closes (ms). */
const closeMs = 2_000;

/** One connection to a broker, with its open requests. All of them fail when the connection ends. */
export class MqttConnection {
  /** Resolves when the connection has ended. */
  readonly ended: Promise<void>;
  readonly #client: MqttClient;
  readonly #inbox: string;
  readonly #requests = new Map<string, OpenRequest>();
  /** The requests that wait until the broker permits more unacknowledged packets, oldest first. */
  readonly #unsent = new Set<OpenRequest>();
  /** For each packet identifier, the function that receives the reason code of PUBACK. */
  readonly #unacknowledged = new Map<number | undefined, (code: number) => void>();
  #lastRequest = 0;

  /** `deliver` gets each received packet except replies, once for each matching subscription. */
  constructor(
    private readonly open: OpenClient,
    private readonly clock: Clock,
    deliver: (subscriptionId: number, packet: IPublishPacket) => void,
  ) {
    this.#client = open.client;
    this.#inbox = `das/inbox/${open.id}`;
    this.#client.on('message', (_topic, _payload, packet) => {
      const { subscriptionIdentifier = [], correlationData } = packet.properties ?? {};
      for (const id of [subscriptionIdentifier].flat()) {
        if (id === inboxId) this.#requests.get(String(correlationData))?.end(toMessage(packet));
        else deliver(id, packet);
      }
    });
    // The callback of `publish` does not get the reason code.
    this.#client.on('packetreceive', (packet) => {
      if (packet.cmd !== 'puback') return;
      this.#unacknowledged.get(packet.messageId)?.(packet.reasonCode ?? 0);
      this.#unacknowledged.delete(packet.messageId);
      this.#sendWaiting();
    });
    this.ended = new Promise<void>((resolve) => this.#client.once('close', resolve)).then(() => {
      for (const { end } of this.#requests.values()) end(createBusUnavailableFault('the connection was lost'));
    });
  }

  /** Subscribes to the replies. */
  listen(): Promise<void> {
    return this.subscribe(this.#inbox, inboxId);
  }

  /** Resolves when the broker knows the subscription, or when the connection ends. @throws Fault if the broker refuses it. */
  async subscribe(filter: string, subscriptionIdentifier: number): Promise<void> {
    // With `rh: 2`, the broker sends no retained messages. A retained request would run again after each reconnect.
    const options = { qos: 0, rh: 2, properties: { subscriptionIdentifier } } as const;
    await this.#ask(() => this.#client.subscribeAsync(filter, options)).catch((error: unknown) => {
      throw createRefusedFault(`a subscription to ${filter} (${getErrorMessage(error)})`);
    });
  }

  /** Resolves when the last message of the subscription has arrived, or when the connection ends. */
  async unsubscribe(filter: string): Promise<void> {
    await this.#ask(() => this.#client.unsubscribeAsync(filter));
  }

  publish(message: BusMessage): void {
    const topic = toTopic(message.subject);
    const { payload, properties } = this.#encode({ topic }, encodeHeaders, message);
    this.#client.publish(topic, payload, { properties });
  }

  reply(to: ReplyAddress, reply: Reply): void {
    const { payload, properties } = this.#encode(to, encodeReplyHeaders, reply);
    this.#client.publish(to.topic, payload, { properties });
  }

  request(message: BusMessage, timeoutMs: number): Promise<BusMessage> {
    const { subject } = message;
    const topic = toTopic(subject);
    const id = String((this.#lastRequest += 1));
    const { payload, properties } = this.#encode({ topic, correlationData: Buffer.from(id) }, encodeHeaders, message);
    return new Promise((resolve, reject) => {
      const end: OpenRequest['end'] = (outcome) => {
        cancel();
        this.#requests.delete(id);
        this.#unsent.delete(request);
        if (outcome instanceof Fault) reject(outcome);
        else resolve(outcome);
      };
      const send = (): void => {
        this.#client.publish(topic, payload, { qos: 1, properties: { ...properties, responseTopic: this.#inbox } });
        this.#unacknowledged.set(this.#client.getLastMessageId(), (code) => {
          if (code === ackCodes.noSubscriber) end(createNoResponderFault(subject));
          else if (code >= ackCodes.refused) end(createRefusedFault(`a message on ${topic} (reason code ${code})`));
        });
      };
      const request = { send, end };
      const cancel = this.clock.callAfter(timeoutMs, () => end(createTimeoutFault(subject, timeoutMs)));
      this.#requests.set(id, request);
      this.#unsent.add(request);
      this.#sendWaiting();
    });
  }

  /** Sends the remaining packets and closes the connection. */
  async close(): Promise<void> {
    this.#unsent.clear();
    if (this.#client.connected) this.#client.end();
    await withTimeout(this.clock, closeMs, this.ended, () => void this.#client.stream.destroy());
  }

  #sendWaiting(): void {
    for (const request of this.#unsent) {
      if (this.#unacknowledged.size >= this.open.unacknowledgedMax) return;
      this.#unsent.delete(request);
      request.send();
    }
  }

  /** Waits for the acknowledgement of a packet. The end of the connection is no error, because it also ends all subscriptions. */
  async #ask(send: () => Promise<unknown>): Promise<void> {
    if (this.#client.stream.destroyed) return this.ended;
    await send().catch((error: unknown) => {
      if (this.#client.stream.destroyed) return this.ended;
      throw error;
    });
  }

  #encode<T extends Reply>({ topic, correlationData }: ReplyAddress, encode: (sent: T) => HeaderList, sent: T) {
    if (!isPublishable(topic)) throw new Fault('INTERNAL', `${JSON.stringify(topic)} is not a valid MQTT topic`);
    const joined = joinRaw(sent);
    const headers = encode(joined);
    const overhead = packetOverheadBytes + Buffer.byteLength(topic) + (correlationData?.length ?? 0);
    refuseTooLarge(topic, headers, joined, Math.min(limits.payloadBytesMax, this.open.packetBytesMax - overhead));
    const { buffer, byteOffset, byteLength } = joined.payload;
    const properties = { ...toUserProperties(headers), ...(correlationData && { correlationData }) };
    return { payload: Buffer.from(buffer, byteOffset, byteLength), properties };
  }
}

const createRefusedFault = (what: string): Fault =>
  new Fault('BUS_UNAVAILABLE', `the MQTT broker refused ${what}`, {
    hint: 'permit the user of the cluster to read and write das/#',
  });
