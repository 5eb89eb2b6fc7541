import * as contracts from '@das/contracts';
import { Fault } from '@das/contracts';
import { type Clock, type DurationMs, toEpochMs } from '@das/kernel';
import * as memory from '@das/store-core/testing';
import { type CallOptions, type Bus, store as place } from './bus.js';
import type { Process } from './machine.js';
import type { Mutation } from './mutation.js';
import {
  type Act,
  type OperationName,
  type Operations,
  type Outcome,
  type Reply,
  type StoreReply,
  type StoreRequest,
  noBytes,
  operations,
} from './operations.js';

/** The time and the bus of the store, and the observer of its requests. */
interface StoreHost {
  readonly time: { readonly now: number };
  readonly bus: Bus;
  onStoreRequest(op: OperationName, request: unknown): void;
  onInvalidRequest(op: OperationName, from: string, reason: string): void;
  onTransaction(act: Act): void;
}

/** Default timeouts of a request (ms). */
const defaultOptions: CallOptions = { timeoutMs: 5_000, tryMs: 2_000 };

/**
 * The store of the cluster: the in-memory implementation behind an unreliable bus. The store can be unavailable. It can also perform a
 * transaction without sending the reply.
 */
export class SimStore {
  readonly data = memory.createEmptyData();
  away = false;
  /** Share of requests that the store performs without sending a reply. */
  replyLoss = 0;
  readonly #context: memory.MemoryContext;
  readonly #operations: Operations;

  constructor(
    private readonly cluster: StoreHost,
    private readonly chance: () => number,
    mutation: Mutation,
  ) {
    const { time } = cluster;
    const clock = { now: () => toEpochMs(time.now), monotonic: () => time.now as DurationMs };
    this.#context = {
      data: this.data,
      clock: { ...clock, callAfter: refuseTimer, callEvery: refuseTimer } satisfies Clock,
    };
    this.#operations = mutation.wrapOperations?.(operations, this.data) ?? operations;
  }

  /** Sends a request from a service to the store over the bus. */
  ask<K extends OperationName>(
    caller: Process,
    op: K,
    request: StoreRequest<K>,
    { raw = noBytes, ...options }: Partial<CallOptions> & { readonly raw?: Uint8Array | undefined },
    done: (outcome: Outcome<K>) => void,
  ): void {
    this.cluster.bus.call<StoreReply<Reply<K>> | Fault>(
      caller,
      place,
      (answer) => this.#serve(caller.name, op, request, raw, answer),
      { ...defaultOptions, ...options },
      done,
    );
  }

  #serve<K extends OperationName>(
    from: string,
    op: K,
    request: StoreRequest<K>,
    raw: Uint8Array,
    answer: (reply: StoreReply<Reply<K>> | Fault) => void,
  ): void {
    if (this.away) return;
    const reply = this.perform(from, op, request, raw);
    if (this.replyLoss > 0 && this.chance() < this.replyLoss) return;
    answer(reply);
  }

  /** Performs one transaction immediately. */
  perform<K extends OperationName>(
    from: string,
    op: K,
    request: StoreRequest<K>,
    raw: Uint8Array,
  ): StoreReply<Reply<K>> | Fault {
    this.cluster.onStoreRequest(op, request);
    // The real bus rejects invalid requests. If a service sends one, the service has a defect.
    const valid = contracts[op].request.safeParse(request);
    if (!valid.success) this.cluster.onInvalidRequest(op, from, valid.error.message);
    try {
      const result = this.#operations[op](this.#context, request, raw);
      this.data.events = [];
      this.cluster.onTransaction({ op, from, request, reply: result.reply });
      return result;
    } catch (thrown) {
      if (!(thrown instanceof Fault)) throw thrown;
      if (thrown.code === 'REQUEST_INVALID') this.cluster.onInvalidRequest(op, from, thrown.message);
      return thrown;
    }
  }
}

const refuseTimer = (): never => {
  throw new Error('the store sets no timers');
};
