import { type PushPull, type StreamMessage, encodeStream } from '../core/codec/stream-message.js';
import { StreamReader } from '../core/codec/stream-reader.js';
import { limits } from '../core/limits.js';
import type { Cancel } from '../ports/clock.js';
import type { Stream, StreamHandler } from '../ports/transport.js';
import type { ExchangeContext } from './exchange.js';
import type { EngineNote } from './listener.js';

/** Callbacks and settings for streams that other nodes open. */
export interface ResponderOwner {
  readonly name: string;
  readonly tcpTimeoutMs: number;
  createPushPull(join: boolean): PushPull;
  merge(remote: PushPull): void;
  onUserMessage(payload: Uint8Array): void;
  note(note: EngineNote): void;
}

/** A stream whose message is not complete yet. */
interface Inbound {
  readonly reader: StreamReader;
  readonly cancel: Cancel;
}

/** Replies to streams that other nodes open. The other node sends one message, and this node sends at most one reply. */
export class RequestResponder {
  readonly #open = new Map<Stream, Inbound>();
  /** Total size of the buffers of all open streams (bytes). */
  #buffered = 0;

  constructor(
    private readonly context: ExchangeContext,
    private readonly owner: ResponderOwner,
  ) {}

  /** Accepts a new stream. Aborts it if too many streams are open. */
  accept(stream: Stream): StreamHandler {
    if (this.#open.size >= limits.inboundStreamsMax) {
      this.owner.note({ code: 'stream', detail: `more than ${limits.inboundStreamsMax} streams`, peer: stream.remote });
      stream.abort();
      return { onData: () => undefined, onClosed: () => undefined };
    }
    const { clock, wire } = this.context;
    const reader = new StreamReader(wire, 'dialler');
    const cancel = clock.callAt(clock.now() + this.owner.tcpTimeoutMs, () => this.#end(stream));
    this.#open.set(stream, { reader, cancel });
    return { onData: (bytes) => this.#handleData(stream, bytes), onClosed: () => this.#end(stream) };
  }

  close(): void {
    for (const stream of [...this.#open.keys()]) this.#end(stream);
  }

  #handleData(stream: Stream, bytes: Uint8Array): void {
    const inbound = this.#open.get(stream);
    // Ignore bytes after a message that has been processed.
    if (inbound === undefined) return;
    const before = inbound.reader.bufferedBytes;
    const progress = inbound.reader.feed(bytes);
    this.#buffered += inbound.reader.bufferedBytes - before;
    if (progress.kind === 'more') return this.#limitMemory(stream);
    if (progress.kind === 'message') {
      this.#reply(stream, progress.message);
      return;
    }
    const { code, detail } = progress.fault;
    this.owner.note({ code: `wire.${code}`, detail, peer: stream.remote });
    // A node with another label gets no reply, so that it learns nothing about this node.
    if (code !== 'label') this.#send(stream, { kind: 'error', error: detail });
    this.#end(stream);
  }

  /** Limits the memory of all streams together. The limit for each stream is not enough, because many peers could stay just below it. */
  #limitMemory(stream: Stream): void {
    if (this.#buffered <= limits.inboundBytesMax) return;
    const detail = `more than ${limits.inboundBytesMax} bytes of unfinished streams`;
    this.owner.note({ code: 'stream', detail, peer: stream.remote });
    this.#end(stream);
  }

  #reply(stream: Stream, message: StreamMessage): void {
    switch (message.kind) {
      case 'pushPull':
        return this.#pushPull(stream, message);
      case 'ping':
        return this.#ping(stream, message.node, message.seqNo);
      case 'user':
        this.#end(stream);
        if (message.payload.length > 0) this.owner.onUserMessage(message.payload);
        return;
      case 'ack':
      case 'error':
        this.owner.note({ code: 'stream', detail: `a stream began with ${message.kind}`, peer: stream.remote });
        return this.#end(stream);
    }
  }

  /**
   * Replies to a push/pull with the state of this node, and only then merges the received state. So the other node does not get its own
   * state back.
   */
  #pushPull(stream: Stream, remote: PushPull): void {
    this.#send(stream, this.owner.createPushPull(remote.join));
    this.#end(stream);
    this.owner.merge(remote);
  }

  #ping(stream: Stream, node: string, seqNo: number): void {
    if (node === '' || node === this.owner.name) this.#send(stream, { kind: 'ack', seqNo, payload: undefined });
    else this.owner.note({ code: 'wrongNode', detail: `stream ping for ${JSON.stringify(node)}`, peer: stream.remote });
    this.#end(stream);
  }

  #send(stream: Stream, message: StreamMessage): void {
    stream.send(encodeStream(message, this.context.wire));
  }

  #end(stream: Stream): void {
    const inbound = this.#open.get(stream);
    if (inbound !== undefined) {
      inbound.cancel();
      this.#buffered -= inbound.reader.bufferedBytes;
      this.#open.delete(stream);
    }
    stream.close();
  }
}
