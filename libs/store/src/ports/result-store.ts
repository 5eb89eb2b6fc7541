import type * as contracts from '@das/contracts';
import type { JobEvent, ReplyOf, RequestOf } from '@das/contracts';

/** A reply with its raw bytes. */
export interface WithRaw<Reply> {
  readonly body: Reply;
  readonly raw: Uint8Array;
}

/**
 * A row of the outbox. The outbox contains the events that are not published yet. The row is written in the same transaction as the change
 * that it describes. After the transaction, the event is published at least once.
 */
export interface OutboxRow {
  readonly seq: number;
  readonly event: JobEvent;
}

type Ask<O> = (request: RequestOf<O>) => Promise<ReplyOf<O>>;
type AskRaw<O> = (request: RequestOf<O>, raw: Uint8Array) => Promise<ReplyOf<O>>;
type AskForRaw<O> = (request: RequestOf<O>) => Promise<WithRaw<ReplyOf<O>>>;

/**
 * Stores jobs. Only this component grants terms and accepts commits. Each method is one atomic transaction and can be repeated.
 * Adapters: Postgres (apps/results-store) and memory.
 * @throws Fault STORE_UNAVAILABLE if the database is unavailable (the transaction may have been committed anyway); JOB_NOT_FOUND if the job
 * does not exist; REQUEST_INVALID if the request breaks a rule.
 */
export interface ResultStore {
  readonly createJob: AskRaw<typeof contracts.createJob>;
  readonly appendBlock: AskRaw<typeof contracts.appendBlock>;
  readonly sealJob: Ask<typeof contracts.sealJob>;
  readonly abandonJob: Ask<typeof contracts.abandonJob>;
  readonly restartSplit: Ask<typeof contracts.restartSplit>;
  readonly readItems: AskForRaw<typeof contracts.readItems>;
  readonly listBlocks: Ask<typeof contracts.listBlocks>;
  readonly readBlob: AskForRaw<typeof contracts.readBlob>;
  readonly findObjects: Ask<typeof contracts.findObjects>;
  readonly putObjectPage: AskRaw<typeof contracts.putObjectPage>;
  readonly sealObject: Ask<typeof contracts.sealObject>;
  readonly readObjectPage: AskForRaw<typeof contracts.readObjectPage>;
  readonly doubtObject: Ask<typeof contracts.doubtObject>;
  readonly savePlan: Ask<typeof contracts.savePlan>;
  readonly advanceJob: Ask<typeof contracts.advanceJob>;
  readonly loadJobs: Ask<typeof contracts.loadJobs>;
  readonly loadParts: Ask<typeof contracts.loadParts>;
  readonly stageOutput: AskRaw<typeof contracts.stageOutput>;
  readonly commitPart: AskRaw<typeof contracts.commitPart>;
  readonly readOutput: AskForRaw<typeof contracts.readOutput>;
  readonly appendCommandOutput: AskRaw<typeof contracts.appendCommandOutput>;
  readonly readCommandOutput: AskForRaw<typeof contracts.readCommandOutput>;
  readonly getJob: Ask<typeof contracts.getJob>;
  readonly listJobs: Ask<typeof contracts.listJobs>;
  readonly listJobRows: Ask<typeof contracts.listJobRows>;
  readonly summarizeJobs: Ask<typeof contracts.summarizeJobs>;
  readonly listParts: Ask<typeof contracts.listParts>;
  readonly readTimeline: Ask<typeof contracts.readTimeline>;
  readonly cancelJob: Ask<typeof contracts.cancelJob>;
  readonly deleteJob: Ask<typeof contracts.deleteJob>;
  readonly acquireLock: Ask<typeof contracts.acquireLock>;
  readonly renewLock: Ask<typeof contracts.renewLock>;
  readonly releaseLock: Ask<typeof contracts.releaseLock>;
  readonly revokeCredential: Ask<typeof contracts.revokeCredential>;
  readonly checkCredential: Ask<typeof contracts.checkCredential>;
  readonly claimTerm: Ask<typeof contracts.claimTerm>;
  readonly renewTerm: Ask<typeof contracts.renewTerm>;
  readonly currentTerm: Ask<typeof contracts.currentTerm>;
  /**
   * Passes the oldest unpublished events to `publish`, which returns how many of them it has published. Deletes those events and returns
   * their number. If `publish` throws, no event is deleted.
   */
  drainOutbox(limit: number, publish: (rows: readonly OutboxRow[]) => Promise<number>): Promise<number>;
  close(): Promise<void>;
}
