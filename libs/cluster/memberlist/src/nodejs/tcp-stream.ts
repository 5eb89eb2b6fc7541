import type { Socket } from 'node:net';
import type { Address } from '../core/types.js';
import type { Stream, StreamHandler } from '../ports/transport.js';
import type { Lingering } from './lingering.js';

/**
 * A TCP socket as a stream. The socket must have the option `allowHalfOpen`, because this side can still send after the other side has
 * ended.
 */
export class TcpStream implements Stream {
  handler: StreamHandler | undefined;
  #connected: boolean;
  #closing = false;

  constructor(
    private readonly socket: Socket,
    readonly remote: Address,
    connected: boolean,
    private readonly lingering: Lingering,
  ) {
    this.#connected = connected;
    socket.setNoDelay(true);
    socket.on('connect', () => (this.#connected = true));
    // The chunk can be kept, because Node.js allocates a new buffer for each chunk.
    socket.on('data', (bytes: Buffer) => this.handler?.onData(bytes));
    socket.on('end', () => this.#handleEnd({}));
    socket.on('error', (error) => this.#handleEnd({ reason: error.message, refused: !this.#connected }));
    socket.on('close', () => this.#handleEnd({}));
  }

  send(bytes: Uint8Array): void {
    if (!this.#closing) this.socket.write(bytes);
  }

  close(): void {
    if (this.#closing) return;
    this.#closing = true;
    this.handler = undefined;
    // Do not add a destroyed socket to the lingering sockets. Only its `close` event would remove it from there, and this event may have
    // fired already.
    if (this.#connected && !this.socket.destroyed) this.lingering.end(this.socket);
    else this.socket.destroy();
  }

  abort(): void {
    this.#closing = true;
    this.handler = undefined;
    this.socket.destroy();
  }

  #handleEnd(end: { reason?: string; refused?: boolean }): void {
    const { handler } = this;
    this.handler = undefined;
    handler?.onClosed(end);
  }
}
