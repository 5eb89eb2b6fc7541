import type { StreamMessage } from '../core/codec/stream-message.js';
import type { Address } from '../core/types.js';
import { type ExchangeContext, Exchange, type ExchangeResult } from './exchange.js';

/** A request to start an exchange over a stream. */
export interface ExchangeRequest {
  readonly to: Address;
  readonly message: StreamMessage;
  /** Time on the node's clock at which the exchange fails if it has not ended (ms). */
  readonly deadline: number;
  /** False for messages without a reply, such as user messages. */
  readonly awaitsAnswer: boolean;
}

/** The running exchanges that this node started. */
export class Exchanges {
  readonly #open = new Set<Exchange>();

  constructor(private readonly context: ExchangeContext) {}

  begin(request: ExchangeRequest, done: (result: ExchangeResult) => void): void {
    const { to, message, deadline, awaitsAnswer } = request;
    const exchange: Exchange = new Exchange(this.context, to, message, deadline, awaitsAnswer, (result) => {
      this.#open.delete(exchange);
      done(result);
    });
    this.#open.add(exchange);
  }

  /** Aborts all exchanges. Each one fails. */
  abort(): void {
    for (const exchange of [...this.#open]) exchange.abort();
  }
}
