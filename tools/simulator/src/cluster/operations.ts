import type * as contracts from '@das/contracts';
import type { Fault, ReplyOf, RequestOf } from '@das/contracts';
import * as memory from '@das/store-core/testing';

export interface StoreReply<Reply> {
  readonly reply: Reply;
  readonly raw: Uint8Array;
}
export const noBytes = new Uint8Array();
const withoutBytes =
  <Q, R>(act: (context: memory.MemoryContext, request: Q, raw: Uint8Array) => R) =>
  (context: memory.MemoryContext, request: Q, raw: Uint8Array): StoreReply<R> => ({
    reply: act(context, request, raw),
    raw: noBytes,
  });
const withBytes =
  <Q, R>(act: (context: memory.MemoryContext, request: Q) => { readonly body: R; readonly raw: Uint8Array }) =>
  (context: memory.MemoryContext, request: Q): StoreReply<R> => {
    const { body, raw } = act(context, request);
    return { reply: body, raw };
  };

/** The operations of the simulated store. They call the in-memory implementation of the store. Each call is one transaction. */
export const operations = {
  createJob: withoutBytes(memory.createJob),
  appendBlock: withoutBytes(memory.appendBlock),
  sealJob: withoutBytes(memory.sealJob),
  expireJob: withoutBytes(memory.expireJob),
  restartSplit: withoutBytes(memory.restartSplit),
  listBlocks: withoutBytes(memory.listBlocks),
  savePlan: withoutBytes(memory.savePlan),
  advanceJob: withoutBytes(memory.advanceJob),
  loadJobs: withoutBytes(memory.loadJobs),
  wakeJobs: withoutBytes(memory.wakeJobs),
  reserveStarts: withoutBytes(memory.reserveStarts),
  loadParts: withoutBytes(memory.loadParts),
  stageOutput: withoutBytes(memory.stageOutput),
  commitPart: withoutBytes(memory.commitPart),
  getJob: withoutBytes(memory.getJob),
  changeJob: withoutBytes(memory.changeJob),
  cancelJob: withoutBytes(memory.cancelJob),
  claimTerm: withoutBytes(memory.claimTerm),
  renewTerm: withoutBytes(memory.renewTerm),
  currentTerm: withoutBytes(memory.currentTerm),
  readItems: withBytes(memory.readItems),
  readOutput: withBytes(memory.readOutput),
} as const;
export type Operations = {
  -readonly [K in OperationName]: (
    context: memory.MemoryContext,
    request: StoreRequest<K>,
    raw: Uint8Array,
  ) => StoreReply<Reply<K>>;
};
export type OperationName = keyof typeof operations;
export type StoreRequest<K extends OperationName> = RequestOf<(typeof contracts)[K]>;
export type Reply<K extends OperationName> = ReplyOf<(typeof contracts)[K]>;

/** The result of a request: a reply, a permanent refusal, or undefined if no reply arrived. */
export type Outcome<K extends OperationName> = StoreReply<Reply<K>> | Fault | undefined;

/** A request that the store has performed. */
export interface Act<K extends OperationName = OperationName> {
  readonly op: K;
  readonly from: string;
  readonly request: StoreRequest<K>;
  readonly reply: Reply<K> | undefined;
}
