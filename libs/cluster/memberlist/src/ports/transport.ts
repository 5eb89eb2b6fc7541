import type { Address } from '../core/types.js';

/**
 * Receives the events of a stream. The last event is `closed`. After this side has closed the stream, there are no further events, not even
 * `closed`.
 */
export interface StreamHandler {
  /** A chunk of any size. */
  onData(bytes: Uint8Array): void;
  /** The other side closed the stream, or the stream failed with `reason`. `refused`: the stream was never established. */
  onClosed(end: { readonly reason?: string; readonly refused?: boolean }): void;
}

/** One end of a reliable stream of bytes. */
export interface Stream {
  readonly remote: Address;
  /** Sends bytes. They are queued until the stream is open. */
  send(bytes: Uint8Array): void;
  /** Closes this side after all queued data has been sent. The handler gets no further events. */
  close(): void;
  /** Ends the stream at once, and discards unsent data. The handler gets no further events. */
  abort(): void;
}

/** Receives datagrams and streams from other nodes. */
export interface TransportHandler {
  onPacket(bytes: Uint8Array, from: Address): void;
  /** Another node opened a stream. */
  stream(stream: Stream): StreamHandler;
  /** Reports a problem of the sockets. The sockets continue to work if possible. */
  onProblem(detail: string): void;
}

/** Sends and receives datagrams and streams on one address. Datagrams may be lost, duplicated or late. */
export interface Transport {
  /** Address at which other nodes reach this node. */
  readonly address: Address;
  /** Starts to deliver received messages. Call it once. */
  listen(handler: TransportHandler): void;
  /** Sends a datagram. `failed` is called later if the network rejected it. Even if `failed` is not called, the datagram may be lost. */
  sendPacket(to: Address, bytes: Uint8Array, failed?: (reason: string) => void): void;
  dial(to: Address, handler: StreamHandler): Stream;
  /** Closes all sockets. Resolves when the address is free again. Idempotent. */
  close(): Promise<void>;
}

/** Looks up host names. */
export interface Resolver {
  /** Returns all addresses of a host, with 4 or 16 bytes each. @throws Error if the host has no address */
  resolve(host: string): Promise<readonly Uint8Array[]>;
}
