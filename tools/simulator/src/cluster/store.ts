import * as contracts from '@das/contracts';
import { Fault, type ReplyOf, type RequestOf } from '@das/contracts';
import { type Clock, type DurationMs, toEpochMs, getErrorMessage } from '@das/kernel';
import { type WithRaw, toStoreFault } from '@das/store';
import * as memory from '@das/store/memory';
import type { Cluster } from './cluster.js';
import { type CallOptions, store as place } from './bus.js';
import type { Process } from './machine.js';

export interface StoreReply<Reply> {
  readonly reply: Reply;
  readonly raw: Uint8Array;
}
const noBytes = new Uint8Array();
const withoutBytes =
  <Q, R>(act: (world: memory.MemoryWorld, request: Q, raw: Uint8Array) => R) =>
  (world: memory.MemoryWorld, request: Q, raw: Uint8Array): StoreReply<R> => ({
    reply: act(world, request, raw),
    raw: noBytes,
  });
const withBytes =
  <Q, R>(act: (world: memory.MemoryWorld, request: Q) => WithRaw<R>) =>
  (world: memory.MemoryWorld, request: Q): StoreReply<R> => {
    const { body, raw } = act(world, request);
    return { reply: body, raw };
  };

/** The operations of the simulated store. They call the in-memory implementation of the store. Each call is one transaction. */
export const operations = {
  createJob: withoutBytes(memory.createJob),
  appendBlock: withoutBytes(memory.appendBlock),
  sealJob: withoutBytes(memory.sealJob),
  restartSplit: withoutBytes(memory.restartSplit),
  listBlocks: withoutBytes(memory.listBlocks),
  savePlan: withoutBytes(memory.savePlan),
  advanceJob: withoutBytes(memory.advanceJob),
  loadJobs: withoutBytes(memory.loadJobs),
  loadParts: withoutBytes(memory.loadParts),
  stageOutput: withoutBytes(memory.stageOutput),
  commitPart: withoutBytes(memory.commitPart),
  getJob: withoutBytes(memory.getJob),
  cancelJob: withoutBytes(memory.cancelJob),
  claimTerm: withoutBytes(memory.claimTerm),
  renewTerm: withoutBytes(memory.renewTerm),
  currentTerm: withoutBytes(memory.currentTerm),
  readItems: withBytes(memory.readItems),
  readOutput: withBytes(memory.readOutput),
} as const;
export type Operations = {
  -readonly [K in OperationName]: (
    world: memory.MemoryWorld,
    request: StoreRequest<K>,
    raw: Uint8Array,
  ) => StoreReply<Reply<K>>;
};
export type OperationName = keyof typeof operations;
export type StoreRequest<K extends OperationName> = RequestOf<(typeof contracts)[K]>;
export type Reply<K extends OperationName> = ReplyOf<(typeof contracts)[K]>;

/** The result of a request: a reply, a permanent rejection, or undefined if no reply arrived. */
export type Outcome<K extends OperationName> = StoreReply<Reply<K>> | Fault | undefined;

/** A request that the store has performed. */
export interface Act<K extends OperationName = OperationName> {
  readonly op: K;
  readonly from: string;
  readonly request: StoreRequest<K>;
  readonly reply: Reply<K> | undefined;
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
  deafness = 0;
  readonly #world: memory.MemoryWorld;
  readonly #operations: Operations;

  constructor(
    private readonly cluster: Cluster,
    private readonly chance: () => number,
  ) {
    const { time } = cluster;
    const clock = { now: () => toEpochMs(time.now), monotonic: () => time.now as DurationMs };
    this.#world = {
      data: this.data,
      clock: { ...clock, callAfter: refuseTimer, callEvery: refuseTimer } satisfies Clock,
    };
    this.#operations = cluster.weaken.wrapOperations?.(operations, this.data) ?? operations;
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
    if (this.deafness > 0 && this.chance() < this.deafness) return;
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
      const result = this.#operations[op](this.#world, request, raw);
      this.data.outbox = [];
      this.cluster.onTransaction({ op, from, request, reply: result.reply });
      return result;
    } catch (thrown) {
      const fault = toStoreFault(thrown);
      if (!(fault instanceof Fault)) throw thrown;
      if (fault.code === 'REQUEST_INVALID') this.cluster.onInvalidRequest(op, from, getErrorMessage(thrown));
      return fault;
    }
  }
}

const refuseTimer = (): never => {
  throw new Error('the store sets no timers');
};
