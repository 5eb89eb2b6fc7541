import { createLabelHeader } from '../core/codec/label.js';
import { type StreamMessage, encodeStream } from '../core/codec/stream-message.js';
import { StreamReader } from '../core/codec/stream-reader.js';
import type { Wire } from '../core/codec/wire.js';
import type { Address } from '../core/types.js';
import type { Cancel, Clock } from '../ports/clock.js';
import type { Stream, Transport } from '../ports/transport.js';

/** Result of an exchange over a stream. */
export type ExchangeResult =
  | { readonly ok: true; readonly answer: StreamMessage | undefined }
  | { readonly ok: false; readonly problem: string };

/** The network, the clock and the wire format that an exchange uses. */
export interface ExchangeContext {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly wire: Wire;
}

/**
 * An exchange that this node starts: it opens a stream, sends a message and waits for the reply, if there is one. The exchange fails at the
 * deadline.
 */
export class Exchange {
  readonly #stream: Stream;
  readonly #cancelDeadline: Cancel;
  #done = false;

  /** `awaitsAnswer` is false for messages without a reply, such as user messages. */
  constructor(
    { transport, clock, wire }: ExchangeContext,
    to: Address,
    message: StreamMessage,
    deadline: number,
    awaitsAnswer: boolean,
    private readonly finished: (result: ExchangeResult) => void,
  ) {
    const reader = new StreamReader(wire, 'listener');
    this.#stream = transport.dial(to, {
      onData: (bytes) => {
        const progress = reader.feed(bytes);
        if (progress.kind === 'message') this.#finish(toResult(progress.message));
        else if (progress.kind === 'fault') this.#finish({ ok: false, problem: progress.fault.detail });
      },
      onClosed: ({ reason, refused }) => {
        if (!awaitsAnswer && refused !== true && reason === undefined) this.#finish({ ok: true, answer: undefined });
        else this.#finish({ ok: false, problem: reason ?? 'the remote closed the stream without a reply' });
      },
    });
    this.#cancelDeadline = clock.callAt(deadline, () => this.#finish({ ok: false, problem: 'timed out' }));
    const header = createLabelHeader(wire.label);
    if (header.length > 0) this.#stream.send(header);
    this.#stream.send(encodeStream(message, wire));
  }

  /** Aborts the exchange. Its result is a failure. */
  abort(): void {
    this.#finish({ ok: false, problem: 'the node was closed' });
  }

  #finish(result: ExchangeResult): void {
    if (this.#done) return;
    this.#done = true;
    this.#cancelDeadline();
    this.#stream.close();
    this.finished(result);
  }
}

function toResult(message: StreamMessage): ExchangeResult {
  if (message.kind === 'error') return { ok: false, problem: `remote error: ${message.error}` };
  return { ok: true, answer: message };
}
