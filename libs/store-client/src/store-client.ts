import { Fault, type Operation } from '@das/contracts';
import { type Clock, withTimeout } from '@das/kernel';
import type { ServiceBus, TypedReply } from '@das/messaging';
import { isTransient, retry } from './retry.js';

/** Sends requests to the results-store, and repeats them while the store is unavailable. */
export class StoreClient {
  /** @param timeoutMs the timeout of one request. It must be long enough for the bus to repeat a lost message. */
  constructor(
    private readonly bus: ServiceBus,
    private readonly clock: Clock,
    private readonly timeoutMs = 10_000,
  ) {}

  /**
   * Sends one request.
   * @throws the store's faults. After a transient fault, it is unknown whether the store has performed the request. The request can then be
   * repeated.
   */
  ask<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    raw?: Uint8Array,
  ): Promise<TypedReply<Reply>> {
    return this.bus.request(operation, body, { timeoutMs: this.timeoutMs, ...(raw && { raw }) });
  }

  /** Like {@link ask}, but returns undefined if the store is unavailable or did not reply. */
  async tryAsk<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    raw?: Uint8Array,
  ): Promise<TypedReply<Reply> | undefined> {
    try {
      return await this.ask(operation, body, raw);
    } catch (error) {
      if (!isTransient(error)) throw error;
      return undefined;
    }
  }

  /**
   * Repeats the request until the store replies, for callers that must not lose their work. Calls `onFailed` after each failed request.
   * @throws StoppedError if `signal` is aborted; Fault for a permanent error; an error of `onFailed`.
   */
  askUntilReply<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    signal: AbortSignal,
    raw?: Uint8Array,
    onFailed?: (fault: Fault) => void,
  ): Promise<TypedReply<Reply>> {
    return retry(this.clock, { signal, onFailed }, () => this.ask(operation, body, raw));
  }

  /**
   * Repeats `request` while the store is unavailable, for callers that have a deadline. Ends after `forMs`, even if the last request has no
   * reply yet.
   * @throws a permanent fault, immediately; the last fault after `forMs`; REQUEST_TIMEOUT if no request had a reply.
   */
  retry<T>(forMs: number, request: () => Promise<T>): Promise<T> {
    let last: Fault | undefined;
    const reply = retry(this.clock, { forMs, onFailed: (fault) => (last = fault) }, request);
    return withTimeout(this.clock, forMs, reply, () => {
      throw last ?? new Fault('REQUEST_TIMEOUT', `the store did not reply within ${forMs / 1_000} s`);
    });
  }
}
