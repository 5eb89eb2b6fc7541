import type { ReplyOf, RequestOf, commitPart } from '@das/contracts';
import type { Committed } from '@das/store-core';
import type { StoredBytes } from '../database/compression.js';
import type { FactsRow } from '../jobs/job-rows.js';
import type { FoundPart } from './part-rows.js';

export type CommitRequest = RequestOf<typeof commitPart>;
export type CommitReply = ReplyOf<typeof commitPart>;

/** One commit. Its rows are compressed before the transaction starts. */
export interface CommitTask {
  readonly request: CommitRequest;
  readonly data: readonly StoredBytes[];
}

/** The result of one commit in a batch. */
export interface AcceptedCommit {
  readonly task: CommitTask;
  readonly job: FactsRow;
  readonly found: FoundPart;
  readonly decision: Committed;
}
