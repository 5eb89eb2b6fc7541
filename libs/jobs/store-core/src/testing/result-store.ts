import * as contracts from '@das/contracts';
import type { ReplyOf, RequestOf } from '@das/contracts';

/**
 * The operations that the store in memory shares with the service. An operation needs an entry only if the simulator or the contract
 * suite uses it. `raw` names the message that has raw bytes.
 */
export const storeOperations = {
  createJob: { operation: contracts.createJob, raw: 'request' },
  appendBlock: { operation: contracts.appendBlock, raw: 'request' },
  keepResults: { operation: contracts.keepResults, raw: 'request' },
  sealJob: { operation: contracts.sealJob },
  renewJob: { operation: contracts.renewJob },
  expireJob: { operation: contracts.expireJob },
  abandonJob: { operation: contracts.abandonJob },
  restartSplit: { operation: contracts.restartSplit },
  readItems: { operation: contracts.readItems, raw: 'reply' },
  listBlocks: { operation: contracts.listBlocks },
  readBlob: { operation: contracts.readBlob, raw: 'reply' },
  findObjects: { operation: contracts.findObjects },
  putObjectPage: { operation: contracts.putObjectPage, raw: 'request' },
  hashObject: { operation: contracts.hashObject },
  sealObject: { operation: contracts.sealObject },
  readObjectPage: { operation: contracts.readObjectPage, raw: 'reply' },
  reportCorruptObject: { operation: contracts.reportCorruptObject },
  savePlan: { operation: contracts.savePlan },
  advanceJob: { operation: contracts.advanceJob },
  loadJobs: { operation: contracts.loadJobs },
  wakeJobs: { operation: contracts.wakeJobs },
  loadParts: { operation: contracts.loadParts },
  findLiveAttempt: { operation: contracts.findLiveAttempt },
  findLiveAttempts: { operation: contracts.findLiveAttempts },
  stageOutput: { operation: contracts.stageOutput, raw: 'request' },
  commitPart: { operation: contracts.commitPart, raw: 'request' },
  readOutput: { operation: contracts.readOutput, raw: 'reply' },
  readOutcomes: { operation: contracts.readOutcomes },
  appendCommandOutput: { operation: contracts.appendCommandOutput, raw: 'request' },
  readCommandOutput: { operation: contracts.readCommandOutput, raw: 'reply' },
  appendEvents: { operation: contracts.appendEvents },
  readEvents: { operation: contracts.readEvents },
  findNewestEvent: { operation: contracts.findNewestEvent },
  getJob: { operation: contracts.getJob },
  listJobs: { operation: contracts.listJobs },
  listJobRows: { operation: contracts.listJobRows },
  summarizeJobs: { operation: contracts.summarizeJobs },
  listParts: { operation: contracts.listParts },
  listRepeats: { operation: contracts.listRepeats },
  readTimeline: { operation: contracts.readTimeline },
  changeJob: { operation: contracts.changeJob },
  cancelJob: { operation: contracts.cancelJob },
  findNewestRetry: { operation: contracts.findNewestRetry },
  deleteJob: { operation: contracts.deleteJob },
  acquireLock: { operation: contracts.acquireLock },
  renewLock: { operation: contracts.renewLock },
  releaseLock: { operation: contracts.releaseLock },
  reserveStarts: { operation: contracts.reserveStarts },
  startSession: { operation: contracts.startSession },
  redeemTicket: { operation: contracts.redeemTicket },
  findSession: { operation: contracts.findSession },
  endSessions: { operation: contracts.endSessions },
  registerNode: { operation: contracts.registerNode },
  admitNode: { operation: contracts.admitNode },
  removeNode: { operation: contracts.removeNode },
  reportNode: { operation: contracts.reportNode },
  listNodeRows: { operation: contracts.listNodeRows },
  retireNodes: { operation: contracts.retireNodes },
  findNode: { operation: contracts.findNode },
  findToken: { operation: contracts.findToken },
  createToken: { operation: contracts.createToken },
  listTokens: { operation: contracts.listTokens },
  revokeToken: { operation: contracts.revokeToken },
  claimTerm: { operation: contracts.claimTerm },
  renewTerm: { operation: contracts.renewTerm },
  currentTerm: { operation: contracts.currentTerm },
} as const;

type Table = typeof storeOperations;
export type StoreOperationName = keyof Table;
export const storeOperationNames = Object.keys(storeOperations) as readonly StoreOperationName[];

type Arguments<Name extends StoreOperationName> = Table[Name] extends { raw: 'request' }
  ? [request: RequestOf<Table[Name]['operation']>, raw: Uint8Array]
  : [request: RequestOf<Table[Name]['operation']>];
type Result<Name extends StoreOperationName> = Table[Name] extends { raw: 'reply' }
  ? { readonly body: ReplyOf<Table[Name]['operation']>; readonly raw: Uint8Array }
  : ReplyOf<Table[Name]['operation']>;
type StoreMethods = { readonly [Name in StoreOperationName]: (...request: Arguments<Name>) => Promise<Result<Name>> };
type StoreHandlers<Context> = {
  readonly [Name in StoreOperationName]: (
    context: Context,
    ...request: Arguments<Name>
  ) => Result<Name> | Promise<Result<Name>>;
};

/**
 * Stores jobs. Only this component grants terms and accepts commits. Each method is one atomic transaction and can be repeated.
 * The store in memory implements it, and the tests of apps/results-store wrap the service in it.
 * @throws Fault STORE_UNAVAILABLE if the database is unavailable (the transaction may have been committed anyway); JOB_NOT_FOUND if the job
 * does not exist; REQUEST_INVALID if the request breaks a rule.
 */
export interface ResultStore extends StoreMethods {
  /** Stores the hash of the cluster's token. No message can do this, because its sender would become an admin. */
  setClusterToken(hash: string): Promise<void>;
  close(): Promise<void>;
}

/** Base class of the store in memory. It has a method for each operation, which calls the handler of the same name with `context`. */
export const StoreAdapter = class {
  constructor(context: unknown, handlers: Record<StoreOperationName, (...all: unknown[]) => unknown>) {
    for (const name of storeOperationNames) {
      const method = async (...request: unknown[]): Promise<unknown> => await handlers[name](context, ...request);
      Object.assign(this, { [name]: method });
    }
  }
} as unknown as new <Context>(context: Context, handlers: StoreHandlers<Context>) => StoreMethods;
