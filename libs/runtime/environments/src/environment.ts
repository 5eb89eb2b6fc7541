import type { Assignment, CommitRequest, ItemFailure, JobSpec, Ranges, RemoteProgress } from '@das/contracts';
import type { FilledRow, PartOutcome, RecordedPart } from '@das/executor-core';
import type { Page } from '@das/workers';
import type { WorkerSetup } from './worker-setup.js';

/**
 * The place in which one attempt runs. A sandbox implements only the first two members. The others exist for the extension, whose items
 * change real files, and can run on a machine that lacks these files.
 */
export interface Environment {
  /** Called when the attempt gets its slot. @throws NodeIncompatibleError if this node cannot run the job. Nothing was started then. */
  open(slot: Slot): Promise<WorkerSetup>;
  /**
   * Returns false only with a proof that the items which have begun so far have changed nothing outside of their worker, or that their
   * changes are discarded. The attempt itself knows about locks.
   */
  mayHaveEffects(): boolean;
  /** Called while the attempt waits for its slot. */
  prepare?(): void;
  /** Called after {@link open}. No item starts before it resolves. */
  recover?(): Promise<EarlierWork>;
  /** Called if the attempt fails. Returns the first cause of the error, which can be an {@link ItemsFailedError}. Never rejects. */
  explain?(error: unknown): Promise<unknown>;
  /** Called with each commit before it is sent. A commit with `kept` divides the part, and another one follows. */
  onCommit?(request: CommitRequest): void;
  /** Called when the store has replied to the last commit, or the attempt was stopped. Only the first call counts. Never rejects. */
  close?(isCommitted: boolean): Promise<void> | undefined;
  /** Lets the leader watch an attempt that it has sent to a remote node, and take it back. */
  readonly remote?: RemoteControl | undefined;
}

/** The members of an attempt that its environment can use. */
export interface AttemptView {
  readonly spec: JobSpec;
  /** The assignment as it has arrived, before any division of the part. */
  readonly assignment: Assignment;
  /** Aborted when the attempt is stopped. */
  readonly signal: AbortSignal;
  readonly items: PartItems;
  /** Returns the results that the worker has reported for the current part. */
  getResults(): ReportedResults;
  /** Returns whether the attempt has used a lock, or has sent live output. */
  hasOtherEffects(): boolean;
  /** Ensures that a command that runs once does not start. `unstarted` is false if it may have started already. */
  preventStart(): { readonly unstarted?: boolean };
}

/** The items of a part, as the store has them. */
export interface PartItems {
  readonly hasFiles: boolean;
  /** The first items, if they are read in advance. */
  readonly firstPage: Promise<Page | undefined> | undefined;
  /** Yields the JSON text of each item. Must be called before the worker gets the items. @throws Fault if the store lacks them. */
  readTexts(): AsyncIterable<string>;
}

export interface ReportedResults {
  /** The end of the items whose results or failures have arrived. */
  readonly receivedUpTo: number;
  readonly failures: readonly ItemFailure[];
  /** Keeps the output in memory after it was sent to the store, unless it exceeds `bytesMax`. Must be called before the first item. */
  keepRows(bytesMax: number): void;
  /** Returns the kept output, or undefined if it was too large. The files that it names are stored by then. */
  readRows(): Promise<readonly FilledRow[] | undefined>;
}

/** The slot of a running attempt. It becomes free by itself when the attempt has its commit. */
export interface Slot {
  /** Counts from 0 on each node. */
  readonly index: number;
  /** Returns whether the node has room for one more attempt that has no slot, but is not committed yet. */
  mayFree(): boolean;
  free(): void;
}

/** The traces of earlier attempts of a part. */
export interface EarlierWork {
  /** The results of an attempt whose changes have reached the submitter. They are committed, and no item runs again. */
  readonly recorded?: RecordedPart | undefined;
  /** Items that may have finished. They fail without a run. */
  readonly inDoubt?: Ranges | undefined;
}

export interface RemoteControl {
  /** Returns the field of a report with the measurements of the attempt. It is absent before the attempt has its slot. */
  describe(): { readonly remoteProgress?: RemoteProgress };
  /** Kills the worker and returns true, unless a second run could repeat an effect of this one. */
  discard(): boolean;
  /** Makes the attempt give up soon if the files of the submitter are unavailable, because the end of the job waits for it. */
  limitWait(): void;
}

/** Another node could not avoid this error, so the attempt commits `outcome` instead of returning its part to the leader. */
export class ItemsFailedError extends Error {
  constructor(
    message: string,
    readonly outcome: PartOutcome,
  ) {
    super(message);
  }
}
