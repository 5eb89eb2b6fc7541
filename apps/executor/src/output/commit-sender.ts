import { type Assignment, type Operation, type OutputRow, commitPart, stageOutput } from '@das/contracts';
import { type AttemptKey, type CommitResult, countFittingRows, createFatalCommit } from '@das/executor-core';
import { withSpan } from '@das/platform';
import type { StoreClient } from '@das/store-client';
import { createRefusalFailure, isPermanent } from './store-faults.js';
import type { FinishedAttempt, PendingCommit, PendingCommitHeader } from './pending-commit.js';

/** The output files that wait on disk. */
export interface SpooledFiles {
  /** Total size of the files (bytes). */
  readonly bytes: number;
  /** Returns whether files of the attempt wait on disk. */
  has(key: AttemptKey): boolean;
  /** Finds the files that are on disk from before a restart. Deletes the files of attempts that are not in `kept`. */
  open(kept: Iterable<AttemptKey>): Promise<void>;
  /**
   * Stores the files of an attempt as objects. With `signal`, repeats each failed request, and calls `onFailed`.
   * @throws Fault, for example because the storage is unavailable.
   */
  send(assignment: Assignment, signal?: AbortSignal, onFailed?: () => void): Promise<void>;
  remove(key: AttemptKey): Promise<void>;
}

/** Sends a request to the store. It decides whether a request without a reply is repeated. */
type Ask = <Request, Reply>(
  operation: Operation<Request, Reply>,
  body: Request,
  raw: Uint8Array,
) => Promise<{ readonly body: Reply }>;

interface Message {
  readonly rows: OutputRow[];
  readonly raw: Uint8Array;
}
const noOutput: Message = { rows: [], raw: new Uint8Array() };

/**
 * Sends a commit, and first stages the output that does not fit into its message. If the store permanently rejects the commit or the
 * output, sends a second commit, which reports this refusal as the failure of the part.
 * @param staging the requests that the running attempt has started. `read` is called after them, so that no row is sent twice.
 * @throws the errors of `ask` and of `staging`; Error with both reasons if the store rejects a commit that reports a failure.
 */
export async function sendCommit(ask: Ask, read: () => PendingCommit, staging?: Promise<void>): Promise<CommitResult> {
  try {
    await staging;
    const pending = read();
    const messages = toMessages(pending);
    const last = messages.pop() ?? noOutput;
    await stageAll(ask, pending, messages);
    return await commit(ask, pending, last);
  } catch (error) {
    if (!isPermanent(error)) throw error;
    const { request, ...pending } = read();
    if (request.fatal !== undefined)
      throw new Error(`${error.message} (while reporting this failure: ${request.fatal.message})`, { cause: error });
    const fatal = createFatalCommit(request, createRefusalFailure(request.attempt.part, error)).request;
    return sendCommit(ask, () => ({
      ...pending,
      request: { ...fatal, isTraced: request.isTraced },
      items: 0,
      rows: [],
      raw: [],
    }));
  }
}

/**
 * Sends the files and the commit of an attempt that is in memory, and repeats each request until it has a reply. Calls `onFailed` after
 * each failed request.
 * @throws StoppedError; RefusedError; the errors of {@link sendCommit}.
 */
export function sendUntilReply(
  store: StoreClient,
  files: SpooledFiles,
  { assignment, read, staging, signal, release }: FinishedAttempt,
  onFailed?: () => void,
): Promise<CommitResult> {
  const ask: Ask = (operation, body, raw) => store.askUntilReply(operation, body, signal, raw, onFailed);
  return withSpan('commit', {}, async () => {
    await files.send(assignment, signal, onFailed);
    return sendCommit(ask, read, staging);
  }).finally(release);
}

/**
 * Stops if the store refuses the output because the attempt has ended. The caller then still sends the commit, and the reply shows whether
 * an earlier try of this commit was successful.
 */
async function stageAll(ask: Ask, { request }: PendingCommitHeader, messages: readonly Message[]): Promise<void> {
  const { attempt, runId } = request;
  for (const { rows, raw } of messages) {
    const { body } = await ask(stageOutput, { attempt, runId, rows }, raw);
    if (body.outcome !== 'staged') return;
  }
}

async function commit(
  ask: Ask,
  { request, items }: PendingCommitHeader,
  { rows, raw }: Message,
): Promise<CommitResult> {
  const { body } = await ask(commitPart, { ...request, rows }, raw);
  return { commit: { request, items }, reply: body };
}

function toMessages({ rows, raw: chunks }: PendingCommit): Message[] {
  const raw = chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
  const messages: Message[] = [];
  let at = 0;
  for (let left = [...rows]; left.length > 0;) {
    const taken = left.slice(0, countFittingRows(left));
    left = left.slice(taken.length);
    const end = taken.reduce((sum, { bytes }) => sum + bytes, at);
    messages.push({ rows: taken, raw: raw.subarray(at, end) });
    at = end;
  }
  return messages;
}
