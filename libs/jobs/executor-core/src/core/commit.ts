import type { AttemptFinished, CommitReply, CommitRequest, Failure, ItemFailure } from '@das/contracts';
import type { FilledRow } from './rows.js';

/** A commit without its output. */
export interface Commit {
  readonly request: CommitRequest;
  /** False if the commit discards all output, for example because a step failed. */
  readonly keepsOutput: boolean;
  readonly items: number;
}

/**
 * The reply of the store, and the commit to which it belongs. If the store rejected the original commit, this is the second commit, which
 * reported the rejection.
 */
export interface CommitResult {
  readonly commit: Pick<Commit, 'request' | 'items'>;
  readonly reply: CommitReply;
}

/** Creates a commit that replaces the given one. It reports the failure of the whole part, and contains no output. */
export function createFatalCommit({ attempt, node, runId, sandbox, timing }: CommitRequest, failure: Failure): Commit {
  const fatal = { ...failure, part: attempt.part, node };
  const nothing = { rows: [], done: [], failures: [], unfinished: [], busyMs: 0 };
  const request = { attempt, node, runId, sandbox, timing, ...nothing, fatal };
  return { request, keepsOutput: false, items: 0 };
}

/** Returns the exit code of a failed command that has written nothing to standard error. `grep` and `diff` answer in this way. */
export const findQuietCode = (failure: ItemFailure | undefined): number | undefined =>
  failure?.output?.stderr === '' ? failure.output.exitCode || undefined : undefined;

/** The result of an attempt, as the leader receives it. */
export type AttemptReport<Finished = AttemptFinished> = Finished extends unknown
  ? Omit<Finished, 'attempt' | 'kind' | 'node'>
  : never;

export function toAttemptReport({ commit, reply }: CommitResult): AttemptReport {
  const { fatal, sealed, busyMs, timing, failures } = commit.request;
  const outcome = reply.isSame === true ? 'committed' : reply.outcome;
  if (outcome === 'staleAttempt' || outcome === 'jobEnded') return { outcome, busyMs };
  const exitCode = findQuietCode(failures[0]);
  return {
    outcome,
    items: commit.items,
    busyMs,
    children: reply.children,
    failed: reply.failed,
    // If the reply of the store contains no failure, another run of the same attempt has committed first. The result of that run counts, so
    // the failure of this run is not reported.
    ...(fatal !== undefined && reply.failed.length > 0 ? { fatal } : {}),
    sealed,
    ...(exitCode !== undefined && { quietExit: { item: failures[0]!.item, exitCode } }),
    ...(timing?.fetchedBytes !== undefined && { isRemote: true }),
    ...(reply.ended === true ? { ended: true } : {}),
  };
}

/** The results that an earlier attempt has recorded. A later attempt commits them, and runs none of their items. */
export interface RecordedPart {
  readonly outcome: Pick<CommitRequest, 'done' | 'failures' | 'unfinished' | 'busyMs' | 'sealed' | 'fatal'>;
  readonly rows: readonly FilledRow[];
}
