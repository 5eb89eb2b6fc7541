import {
  type Assignment,
  type CommitRequest,
  type OutputRow,
  assignmentSchema,
  commitPart,
  outputRowSchema,
} from '@das/contracts';
import type { SpoolFile } from '@das/executor-core';
import { tryOr } from '@das/kernel';
import { z } from 'zod';

/** A commit to which the store has not replied. It contains all data that this service needs to repeat the commit after a restart. */
export interface PendingCommit {
  readonly assignment: Assignment;
  /** The commit request, without rows. Its `runId` identifies the rows that the store already has. */
  readonly request: CommitRequest;
  readonly items: number;
  readonly traceparent?: string | undefined;
  /** The rows that the store has not confirmed yet, in order. `raw` contains their bytes. */
  readonly rows: readonly OutputRow[];
  readonly raw: readonly Uint8Array[];
}
export type PendingCommitHeader = Omit<PendingCommit, 'raw'>;

/** An attempt whose commit is still in memory. */
export interface FinishedAttempt {
  readonly assignment: Assignment;
  /** Returns the commit. Its rows become fewer while `staging` is pending. */
  readonly read: () => PendingCommit;
  /** Resolves when the store has the log lines, and the rows that the running attempt began to stage. */
  readonly staging: Promise<void>;
  /** Aborted when the attempt is stopped. */
  readonly signal: AbortSignal;
  /** Releases the memory of the output. */
  readonly release: () => void;
}

/** Maximum number of rows in the header of a spooled file. */
const rowsMax = 1_000_000;
const version = 1;

const headSchema = z.object({
  version: z.literal(version),
  assignment: assignmentSchema,
  request: commitPart.request,
  items: z.int().min(0),
  traceparent: z.string().max(256).optional(),
  rows: z.array(outputRowSchema).max(rowsMax),
});

export function encodePendingCommit({ raw, ...head }: PendingCommit): SpoolFile {
  return { head: JSON.stringify({ version, ...head }), raw };
}

/** Parses the header of a file in the spool. Returns undefined if another version of this service or another program wrote the file. */
export function parsePendingCommitHeader(text: string): PendingCommitHeader | undefined {
  const { success, data } = headSchema.safeParse(tryOr((): unknown => JSON.parse(text), undefined));
  if (!success) return undefined;
  const { version: _, ...head } = data;
  return head;
}
