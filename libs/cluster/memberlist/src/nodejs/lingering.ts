import type { Socket } from 'node:net';
import { limits } from '../core/limits.js';

/** Limits for the sockets that this node has closed. */
export interface LingerBounds {
  /**
   * Time after which a socket is destroyed if the peer has not closed its side (ms). Data that the peer sends does not extend this time.
   */
  readonly lingerMs: number;
  readonly socketsMax: number;
}

const defaults: LingerBounds = { lingerMs: 5_000, socketsMax: limits.lingeringStreamsMax };

/**
 * Sockets that this node has closed but the peer has not. Their lifetime and their number are limited, so that a peer cannot keep them
 * open.
 */
export class Lingering {
  /** The sockets, in the order in which they were closed. */
  readonly #sockets = new Set<Socket>();

  constructor(private readonly bounds = defaults) {}

  /**
   * Closes this side of a socket after all data has been sent, and discards received data. If too many sockets wait for their peers,
   * destroys the oldest one.
   */
  end(socket: Socket): void {
    socket.removeAllListeners('data');
    // Read and discard received data, for two reasons. Otherwise, this node would not notice the end of the stream. Also, closing a socket
    // with unread data resets the connection, so that sent data can be lost.
    socket.resume();
    socket.end();
    const timer = setTimeout(() => socket.destroy(), this.bounds.lingerMs);
    this.#sockets.add(socket);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#sockets.delete(socket);
    });
    const [oldest] = this.#sockets;
    if (this.#sockets.size <= this.bounds.socketsMax || oldest === undefined) return;
    // The destroyed socket no longer counts towards the limit, although its `close` event comes later.
    this.#sockets.delete(oldest);
    oldest.destroy();
  }
}
