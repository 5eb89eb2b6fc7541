import type { Rng, VirtualTime } from '@das/memberlist';
import { compoundOverhead, crcOverhead } from '@das/memberlist/internal';

/** Total traffic of all members. Bytes are payload, without the headers of IP, UDP and TCP. */
export interface Traffic {
  readonly datagrams: number;
  readonly datagramBytes: number;
  readonly streams: number;
  readonly streamBytes: number;
}

/** Maximum latency of a datagram (ms). The latency of each datagram is random, up to this maximum. */
const latencyMs = 1;
/** Time until the first retransmission of a connection request (RFC 6298 §2.1), in ms. It doubles with each retransmission. */
const handshakeRetryMs = 1_000;
/** Time until lost data is sent again for the first time (ms), as on Linux. It doubles with each retransmission. */
const dataRetryMs = 200;
/** Number of retransmissions after which a stream fails. */
const retriesMax = 5;

/** A network for many members. Packet loss removes datagrams and delays streams. */
export class FleetNetwork {
  #traffic = { datagrams: 0, datagramBytes: 0, streams: 0, streamBytes: 0 };
  /** Share of lost packets, from 0 to below 1. */
  loss = 0;

  constructor(
    readonly time: VirtualTime,
    private readonly rng: Rng,
  ) {}

  get traffic(): Traffic {
    return { ...this.#traffic };
  }

  /** Sends messages as one uncompressed datagram. `arrive` is called unless the datagram is lost. */
  sendDatagram(messages: readonly Uint8Array[], crc: boolean, arrive: () => void): void {
    this.#traffic.datagrams++;
    this.#traffic.datagramBytes += countBytes(messages, crc);
    if (!this.#isLost()) this.time.callAt(this.time.now + this.#pickLatency(), arrive);
  }

  /**
   * Opens a stream for one message in each direction, and returns the latency of each message. Lost packets increase the latencies, as with
   * TCP. Returns undefined if the stream fails.
   */
  stream(bytes: number): { readonly there: number; readonly back: number } | undefined {
    this.#traffic.streams++;
    this.#traffic.streamBytes += bytes;
    const handshake = this.#transmit(2, handshakeRetryMs);
    const there = this.#transmit(1, dataRetryMs);
    const back = this.#transmit(1, dataRetryMs);
    if (handshake === undefined || there === undefined || back === undefined) return undefined;
    return { there: handshake + there, back };
  }

  /**
   * Returns the time until `packets` packets have arrived, each sent after the previous one (ms). Includes retransmissions. Returns
   * undefined if there are more than {@link retriesMax}.
   */
  #transmit(packets: number, retryMs: number): number | undefined {
    let took = 0;
    for (let retry = 0; retry <= retriesMax; retry++) {
      let lost = false;
      for (let i = 0; i < packets; i++) lost = this.#isLost() || lost;
      if (!lost) return took + packets * this.#pickLatency();
      took += retryMs * 2 ** retry;
    }
    return undefined;
  }

  #isLost(): boolean {
    return this.loss > 0 && this.rng() < this.loss;
  }

  #pickLatency(): number {
    return this.rng() * latencyMs;
  }
}

/** Returns the size of a datagram with these messages, before compression, encryption and label. */
function countBytes(messages: readonly Uint8Array[], crc: boolean): number {
  let bytes = crc ? crcOverhead : 0;
  for (const message of messages) bytes += message.length;
  if (messages.length > 1) bytes += compoundOverhead.header + messages.length * compoundOverhead.part;
  return bytes;
}
