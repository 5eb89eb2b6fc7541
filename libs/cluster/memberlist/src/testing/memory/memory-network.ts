import { formatAddress } from '../../core/address.js';
import type { Address, Rng } from '../../core/types.js';
import type { Stream, StreamHandler, Transport, TransportHandler } from '../../ports/transport.js';
import type { VirtualClock, VirtualTime } from './virtual-clock.js';

/** Faults for datagrams and chunks of streams. */
export interface Faults {
  /** Blocks datagrams and streams. */
  readonly isBlocked?: (from: Address, to: Address) => boolean;
  /** Blocks datagrams, but not streams. */
  readonly isDatagramBlocked?: (from: Address, to: Address) => boolean;
  /** Share of lost datagrams, from 0 to 1. */
  readonly loss?: number;
  /** Share of duplicated datagrams. */
  readonly duplicates?: number;
  /** Share of datagrams with one changed byte. */
  readonly corruption?: number;
  /** Maximum latency (ms). The latency of each datagram is random, up to this maximum. */
  readonly latencyMs?: number;
}

/** Number and size of sent datagrams. */
export interface Traffic {
  datagrams: number;
  bytes: number;
}

/**
 * An in-memory network on virtual time. A message arrives only after the call that sends it has returned. With the same seed, every run is
 * identical.
 */
export class MemoryNetwork {
  readonly #endpoints = new Map<string, MemoryTransport>();
  readonly traffic: Traffic = { datagrams: 0, bytes: 0 };
  /** The current faults of the network. Can be replaced at any time. */
  faults: Faults = {};

  constructor(
    readonly time: VirtualTime,
    private readonly rng: Rng,
  ) {}

  /** Binds an address. @throws RangeError if it is in use. */
  bind(address: Address, clock: VirtualClock): MemoryTransport {
    const key = formatAddress(address);
    if (this.#endpoints.has(key)) throw new RangeError(`address in use: ${key}`);
    const transport = new MemoryTransport(this, address, clock);
    this.#endpoints.set(key, transport);
    return transport;
  }

  /** @internal */
  release(address: Address): void {
    this.#endpoints.delete(formatAddress(address));
  }

  /** @internal */
  find(address: Address): MemoryTransport | undefined {
    return this.#endpoints.get(formatAddress(address));
  }

  /** @internal Whether streams between the two addresses are blocked. */
  isBlocked(from: Address, to: Address): boolean {
    return this.faults.isBlocked?.(from, to) === true;
  }

  /** @internal Returns a random latency, up to the maximum (ms). */
  pickLatency(): number {
    return this.rng() * (this.faults.latencyMs ?? 1);
  }

  /** @internal */
  sendDatagram(from: Address, to: Address, bytes: Uint8Array): void {
    this.traffic.datagrams++;
    this.traffic.bytes += bytes.length;
    const { isDatagramBlocked: datagramsBlocked, loss = 0, duplicates = 0, corruption = 0 } = this.faults;
    if (this.isBlocked(from, to) || datagramsBlocked?.(from, to) === true) return;
    if (loss > 0 && this.rng() < loss) return;
    const copies = duplicates > 0 && this.rng() < duplicates ? 2 : 1;
    for (let i = 0; i < copies; i++) {
      const copy = bytes.slice();
      if (corruption > 0 && this.rng() < corruption) copy[Math.floor(this.rng() * copy.length)] = this.rng() * 256;
      this.time.callAt(this.time.now + this.pickLatency(), () => this.find(to)?.receive(copy, from));
    }
  }
}

/** One address of a {@link MemoryNetwork}. */
export class MemoryTransport implements Transport {
  #handler: TransportHandler | undefined;
  readonly #ends = new Set<MemoryStream>();

  constructor(
    private readonly network: MemoryNetwork,
    readonly address: Address,
    readonly clock: VirtualClock,
  ) {}

  listen(handler: TransportHandler): void {
    this.#handler = handler;
  }

  sendPacket(to: Address, bytes: Uint8Array): void {
    this.network.sendDatagram(this.address, to, bytes);
  }

  dial(to: Address, handler: StreamHandler): Stream {
    const near = this.#end(to, handler);
    // If the address is blocked, the stream gets no reply, not even a refusal.
    if (this.network.isBlocked(this.address, to)) return near;
    near.deliverLater(() => {
      const remote = this.network.find(to);
      if (remote === undefined) near.receiveEnd({ reason: 'connection refused', refused: true });
      else remote.clock.deliver(() => remote.accept(near));
    });
    return near;
  }

  close(): Promise<void> {
    this.network.release(this.address);
    for (const end of [...this.#ends]) end.close();
    this.#handler = undefined;
    return Promise.resolve();
  }

  /** @internal */
  receive(bytes: Uint8Array, from: Address): void {
    this.clock.deliver(() => this.#handler?.onPacket(bytes, from));
  }

  /** @internal */
  accept(far: MemoryStream): void {
    if (this.#handler === undefined) return far.receiveEnd({ reason: 'connection refused', refused: true });
    const near = this.#end(far.owner);
    near.connect(far);
    near.handler = this.#handler.stream(near);
    far.connect(near);
  }

  #end(remote: Address, handler?: StreamHandler): MemoryStream {
    const end: MemoryStream = new MemoryStream(this.network, this, remote, () => this.#ends.delete(end));
    end.handler = handler;
    this.#ends.add(end);
    return end;
  }
}

/**
 * One side of an in-memory stream. Chunks arrive in order, even if their latencies differ. After a partition has blocked one chunk, the
 * stream delivers no more data, even if the partition ends. So the received bytes never have a gap.
 */
class MemoryStream implements Stream {
  handler: StreamHandler | undefined;
  #peer: MemoryStream | undefined;
  #unsent: Uint8Array[] = [];
  #closing = false;
  #ended = false;
  #isInterrupted = false;
  #lastArrival = 0;

  constructor(
    private readonly network: MemoryNetwork,
    private readonly transport: MemoryTransport,
    readonly remote: Address,
    private readonly onEnded: () => void,
  ) {}

  get owner(): Address {
    return this.transport.address;
  }

  send(bytes: Uint8Array): void {
    if (this.#closing) return;
    const copy = bytes.slice();
    const peer = this.#peer;
    if (peer === undefined) this.#unsent.push(copy);
    else this.deliverLater(() => peer.receive(copy));
  }

  close(): void {
    this.#close({});
  }

  abort(): void {
    this.#close({ reason: 'connection reset' });
  }

  /** Connects this side of the stream with the other side, and sends the queued bytes. */
  connect(peer: MemoryStream): void {
    this.#peer = peer;
    for (const bytes of this.#unsent.splice(0)) this.deliverLater(() => peer.receive(bytes));
    if (this.#closing) this.deliverLater(() => peer.receiveEnd({}));
  }

  #close(end: { reason?: string }): void {
    if (this.#closing) return;
    this.#closing = true;
    this.handler = undefined;
    this.onEnded();
    const peer = this.#peer;
    if (peer !== undefined) this.deliverLater(() => peer.receiveEnd(end));
  }

  /** Calls `deliver` after everything that was sent earlier has arrived. */
  deliverLater(deliver: () => void): void {
    const { time } = this.network;
    this.#lastArrival = Math.max(this.#lastArrival, time.now + this.network.pickLatency());
    time.callAt(this.#lastArrival, deliver);
  }

  receive(bytes: Uint8Array): void {
    if (this.#checkInterrupted()) return;
    this.transport.clock.deliver(() => this.handler?.onData(bytes));
  }

  receiveEnd(end: { reason?: string; refused?: boolean }): void {
    if (this.#ended || this.#checkInterrupted()) return;
    this.#ended = true;
    this.onEnded();
    this.transport.clock.deliver(() => this.handler?.onClosed(end));
  }

  /** Returns whether a partition currently blocks the data of the other side, or has blocked earlier data of this stream. */
  #checkInterrupted(): boolean {
    this.#isInterrupted ||= this.network.isBlocked(this.remote, this.owner);
    return this.#isInterrupted;
  }
}
