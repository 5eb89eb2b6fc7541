import type { Committed } from '@das/store-core';
import type { StoredBytes } from '../database/compression.js';
import type { FactsRow } from '../jobs/job-rows.js';
import type { StoreReply, StoreRequest } from '../operations/operation.js';
import type { FoundPart } from './part-rows.js';

export type CommitRequest = StoreRequest<'commitPart'>;
export type CommitReply = Awaited<StoreReply<'commitPart'>>;

/** One commit. Its rows are compressed before the transaction starts. */
export interface CommitTask {
  readonly request: CommitRequest;
  readonly data: readonly StoredBytes[];
}

/** The result of one commit in a batch. */
export interface CommitOutcome {
  readonly task: CommitTask;
  readonly job: FactsRow;
  readonly found: FoundPart;
  readonly decision: Committed;
}
