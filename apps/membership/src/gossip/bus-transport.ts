import { type GossipFrame, gossipFrame, insertNode } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { Address, Cancel, Clock, Stream, StreamHandler, Transport, TransportHandler } from '@das/memberlist';
import type { ServiceBus } from '@das/messaging';
import { membershipLimits } from '../limits.js';
import { decodeAddress, encodeAddress, isBusAddress } from './bus-address.js';
import { BusStream } from './bus-stream.js';

const disconnected = 'there is no connection to the message bus';

/** Sends gossip over the message bus if either end has a bus address, and over UDP and TCP otherwise. */
export class BusTransport implements Transport {
  readonly #streams = new Map<string, BusStream>();
  readonly #from: string;
  #handler: TransportHandler | undefined;
  #unsubscribe: Cancel | undefined;

  /** `direct`: UDP and TCP. It is undefined if this node has a bus address. Addresses that `mayDial` refuses get frames over the bus. */
  constructor(
    readonly address: Address,
    private readonly direct: Transport | undefined,
    private readonly tools: { readonly bus: ServiceBus; readonly clock: Clock; readonly createId: () => string },
    private readonly mayDial: (to: Address) => boolean = () => true,
  ) {
    this.#from = encodeAddress(address);
  }

  /**
   * Subscribes to the frames for this address. Call it before {@link listen}.
   * @throws Fault of the bus, after closing the transport
   */
  async subscribe(): Promise<void> {
    const own = { ...gossipFrame, subject: insertNode(gossipFrame.subject, this.#from) };
    try {
      this.#unsubscribe = await this.tools.bus.subscribe(own, (frame) => this.#receive(frame));
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  listen(handler: TransportHandler): void {
    this.#handler = handler;
    this.direct?.listen(handler);
  }

  sendPacket(to: Address, bytes: Uint8Array, failed?: (reason: string) => void): void {
    if (this.direct !== undefined && !isBusAddress(to) && this.mayDial(to)) this.direct.sendPacket(to, bytes, failed);
    else this.#publish(to, bytes);
  }

  dial(to: Address, handler: StreamHandler): Stream {
    if (this.direct !== undefined && !isBusAddress(to) && this.mayDial(to)) return this.direct.dial(to, handler);
    const stream = this.#openStream(to, this.tools.createId(), false);
    stream.handler = handler;
    if (!this.tools.bus.connected) stream.failAfter(0, disconnected);
    return stream;
  }

  async close(): Promise<void> {
    for (const stream of this.#streams.values()) stream.close();
    this.#unsubscribe?.();
    this.#unsubscribe = this.#handler = undefined;
    await this.direct?.close();
  }

  #publish(to: Address, bytes: Uint8Array, stream?: GossipFrame['stream']): void {
    const frame = { from: this.#from, data: Buffer.from(bytes).toString('base64'), ...(stream && { stream }) };
    this.tools.bus.publish(gossipFrame, frame, { node: parseNodeId(encodeAddress(to)) });
  }

  #receive({ from, data, stream: header }: GossipFrame): void {
    const remote = decodeAddress(from);
    const bytes = Buffer.from(data, 'base64');
    if (header === undefined) return this.#handler?.onPacket(bytes, remote);
    const { id, reply, index, end } = header;
    const key = toKey(remote, id, !reply);
    if (!reply && index === 0 && !end && !this.#streams.has(key)) this.#accept(remote, id);
    this.#streams.get(key)?.receive(bytes, header);
  }

  #accept(remote: Address, id: string): void {
    const { busStreamsMax } = membershipLimits;
    if (this.#handler === undefined) return;
    const stream = this.#openStream(remote, id, true);
    if (this.#streams.size <= busStreamsMax) stream.handler = this.#handler.stream(stream);
    else {
      stream.abort();
      this.#handler.onProblem(`refused a stream over the message bus: ${busStreamsMax} streams are open`);
    }
  }

  #openStream(remote: Address, id: string, reply: boolean): BusStream {
    const key = toKey(remote, id, reply);
    const stream = new BusStream(remote, {
      clock: this.tools.clock,
      send: (bytes, position) => this.#publish(remote, bytes, { id, reply, ...position }),
      release: () => this.#streams.delete(key),
    });
    this.#streams.set(key, stream);
    return stream;
  }
}

/** The key contains the direction, because a node holds both ends if it is its own seed. */
const toKey = (remote: Address, id: string, reply: boolean): string => `${encodeAddress(remote)} ${reply} ${id}`;
