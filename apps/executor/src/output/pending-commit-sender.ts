import type { StoreClient } from '@das/store-client';
import { type OutputRow, commitPart, stageOutput } from '@das/contracts';
import { type CommitResult, countFittingRows, createFatalCommit } from '@das/execution';
import type { PendingCommitHeader } from './pending-commit.js';
import { isPermanent, createRefusalFailure } from '../store/store-faults.js';

interface Message {
  readonly rows: OutputRow[];
  readonly raw: Uint8Array;
}

/**
 * Sends a pending commit to the store, without retries. Output that does not fit into the commit message is staged first.
 * Returns undefined if the store or the message bus is unavailable, or if no reply arrived. The caller must then retry.
 * @throws Fault if the store permanently rejects the commit, and also rejects a second commit that reports this failure.
 */
export async function sendPendingCommit(
  store: StoreClient,
  pending: PendingCommitHeader,
  raw: Uint8Array,
): Promise<CommitResult | undefined> {
  try {
    const messages = toMessages(pending.rows, raw);
    const last = messages.pop() ?? { rows: [], raw: new Uint8Array() };
    if (!(await stageAll(store, pending, messages))) return undefined;
    return await commitOnce(store, pending, last);
  } catch (error) {
    if (!isPermanent(error) || pending.request.fatal !== undefined) throw error;
    const replacement = createFatalCommit(pending.request, createRefusalFailure(pending.request.attempt.part, error));
    return commitOnce(store, replacement, { rows: [], raw: new Uint8Array() });
  }
}

/**
 * Stages the output that does not fit into the commit message. Returns false if the store does not reply.
 * Also returns true if the store refuses the output because the attempt has ended. The caller then still sends the commit, and the reply
 * shows whether an earlier try of this commit was successful.
 */
async function stageAll(
  store: StoreClient,
  { request }: PendingCommitHeader,
  messages: readonly Message[],
): Promise<boolean> {
  const { attempt, runId } = request;
  for (const { rows, raw } of messages) {
    const reply = await store.tryAsk(stageOutput, { attempt, runId, rows }, raw);
    if (reply === undefined) return false;
    if (reply.body.outcome !== 'staged') return true;
  }
  return true;
}

async function commitOnce(
  store: StoreClient,
  commit: CommitResult['commit'],
  { rows, raw }: Message,
): Promise<CommitResult | undefined> {
  const reply = await store.tryAsk(commitPart, { ...commit.request, rows }, raw);
  return reply === undefined ? undefined : { commit, reply: reply.body };
}

function toMessages(rows: readonly OutputRow[], raw: Uint8Array): Message[] {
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
