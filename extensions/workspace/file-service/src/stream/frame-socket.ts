import process from 'node:process';
import type { Duplex } from 'node:stream';
import type { Clock } from '@das/kernel';
import { type Frame, FrameError, FrameReader, heartbeat, encodeFrame } from './frames.js';

/** The file service sends a heartbeat at this interval (ms), so that a node can distinguish a slow answer from a broken link. */
export const heartbeatMs = 2_000;
/** Time for which the last frame may take to leave (ms). */
const lingerMs = 1_000;

/** More bytes leave at once, and do not wait for further frames. */
const gatherBytes = 64 * 1024;

export interface FrameListener {
  /** `receivedMs` is the time between the first and the last byte. @throws FrameError, which closes the stream. */
  onFrame(frame: Frame, receivedMs: number): void;
  /** Is called once. `violation` is set if one of the ends has refused a frame. */
  onClose(violation: string | undefined): void;
  /** While it returns false, nothing is read. Call {@link FrameSocket.read} when that changes. */
  canRead?(): boolean;
}

/** One end of a stream. */
export class FrameSocket {
  /** The monotonic time at which the last byte arrived (ms). */
  lastReceivedAt: number;
  readonly #reader = new FrameReader();
  #begunAt = 0;
  #isClosed = false;
  #isReading = false;
  #session: Duplex | undefined;
  #hasPeerMoved = false;

  constructor(
    private readonly socket: Duplex,
    private readonly clock: Clock,
    private readonly listener: FrameListener,
  ) {
    this.lastReceivedAt = clock.monotonic();
    this.#watch(socket);
  }

  /** The bytes that the kernel has not accepted yet. */
  get unsentBytes(): number {
    return this.#output.writableLength;
  }

  /**
   * The contents must not change until `onSent` gets them. The frames of one turn share their packets.
   * @throws RangeError if the message is too large; nothing is sent then.
   */
  send(message: object, onSent?: (contents: readonly Uint8Array[]) => void): void {
    const pieces = encodeFrame(message);
    const output = this.#output;
    if (this.#isClosed) return;
    if (output.writableCorked === 0) {
      output.cork();
      process.nextTick(() => output.uncork());
    }
    const last = pieces.at(-1)!;
    const done = (error?: Error | null): void => void (error ?? onSent?.(pieces));
    for (const piece of pieces.slice(0, -1)) output.write(piece);
    output.write(last, done);
    if (this.unsentBytes >= gatherBytes) output.uncork();
  }

  sendHeartbeat(): void {
    if (!this.#isClosed && this.unsentBytes === 0) this.#output.write(heartbeat);
  }

  /**
   * Sends all further frames through `session`. A last frame tells the other end to continue there, so the order stays, and nothing is
   * repeated. The first socket stays open as the lease: the stream ends with either of them. Call it at most once.
   */
  moveTo(session: Duplex): void {
    if (this.#isClosed) return void session.destroy();
    this.send({ hasMoved: true });
    this.#watch((this.#session = session.pause()));
    this.read();
  }

  /** Passes on the frames that have arrived. */
  read(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (!this.#isClosed && this.listener.canRead?.() !== false && this.#readFrame());
    } catch (error) {
      this.#refuse(error instanceof FrameError ? error.message : 'a frame could not be handled');
    }
    this.#isReading = false;
    if (this.#isClosed) return;
    if (this.listener.canRead?.() === false) this.#input?.pause();
    else this.#input?.resume();
    // A paused socket would not report the end of the lease.
    if (this.#hasPeerMoved) this.socket.resume();
  }

  close(violation?: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#destroy();
    this.listener.onClose(violation);
  }

  get #output(): Duplex {
    return this.#session ?? this.socket;
  }

  get #input(): Duplex | undefined {
    return this.#hasPeerMoved ? this.#session : this.socket;
  }

  #watch(socket: Duplex): void {
    socket.on('error', () => this.close()).on('close', () => this.close());
    socket.on('drain', () => this.read()).on('data', (chunk: Buffer) => this.#receive(socket, chunk));
    // The listener may not be ready yet.
    if (socket.destroyed) queueMicrotask(() => this.close());
  }

  #destroy(): void {
    this.socket.destroy();
    this.#session?.destroy();
  }

  #receive(socket: Duplex, chunk: Buffer): void {
    if (this.#isClosed) return;
    if (socket !== this.#input) return this.#refuse('bytes follow the last frame of a connection');
    this.lastReceivedAt = this.clock.monotonic();
    if (!this.#reader.isInFrame) this.#begunAt = this.lastReceivedAt;
    this.#reader.push(chunk);
    this.read();
  }

  #readFrame(): boolean {
    const frame = this.#reader.read();
    if (frame === undefined) return false;
    const { violation, hasMoved } = frame.message;
    if (typeof violation === 'string') this.close(violation.slice(0, 200).replace(/[^ -~]/g, '?'));
    else if (hasMoved === true) this.#hasPeerMoved = true;
    else this.listener.onFrame(frame, this.lastReceivedAt - this.#begunAt);
    this.#begunAt = this.lastReceivedAt;
    return true;
  }

  /** Sends the reason to the other end, which would otherwise reconnect and repeat the frame. */
  #refuse(violation: string): void {
    this.send({ violation });
    this.#isClosed = true;
    const cancel = this.clock.callAfter(lingerMs, () => this.#destroy());
    this.#output.once('close', () => (cancel(), this.#destroy()));
    this.#output.end().resume();
    this.listener.onClose(violation);
  }
}
