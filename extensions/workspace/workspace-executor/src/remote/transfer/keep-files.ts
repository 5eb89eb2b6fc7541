import { type ItemFailure, type Range, mayRunAgain } from '@das/contracts';
import { type Commit, type PartOutcome, toRefusedOutcome } from '@das/executor-core';
import { encodeResults } from '@das/local-workspaces';
import { type FolderStates, listKeptChanges } from '@das/transfer-folders';
import { suggestReturn } from '@das/path-rules';
import { ItemsFailedError } from '@das/environments';
import { noPrefetchPaths } from '../prefetch/prefetched-replies.js';
import type { RemotePartContext } from '../remote-part.js';
import { returnChanges } from '../return-changes.js';
import { type PartFallbackError, AttemptFileSession } from '../attempt-file-session.js';
import type { TransferFolder } from './transfer-folder.js';

/** A part whose items have succeeded, and whose changes were refused. */
interface FallbackPart {
  readonly error: PartFallbackError;
  readonly commit: Commit;
  readonly folder: TransferFolder;
  readonly states: FolderStates;
  readonly mayHaveEffects: boolean;
}

/**
 * Returns the files of a part into a new folder of the submitter (ADR 30). That is an ordinary transaction, so all checks of the file
 * service apply. Returns undefined if the part has no file, or if the service refuses them there too. Never rejects.
 */
export async function keepFiles(
  { job, assignment, signal }: RemotePartContext,
  { error, commit, folder, states, mayHaveEffects }: FallbackPart,
): Promise<ItemsFailedError | undefined> {
  const keptIn = `das-kept-${assignment.job}/item-${assignment.from + 1}`;
  const { folder: jobFolder } = error.settings;
  const kept = listKeptChanges(states, jobFolder, `${jobFolder}/${keptIn}`);
  if (kept.length === 0) return undefined;
  const failure = describeFailure(error, keptIn, assignment.from);
  const failedUpTo = mayRunAgain({ mayHaveEffects }) ? assignment.from + 1 : commit.request.done.at(-1)?.to;
  const outcome = toKeptOutcome(assignment, failedUpTo ?? assignment.to, failure);
  // After a crash of this node, the next attempt reports the recorded outcome.
  const request = { ...commit.request, done: [], failures: [...outcome.failures], unfinished: [...outcome.unfinished] };
  const results = encodeResults({ ...commit, request, keepsOutput: false }, []);
  // The fallback has closed the session of the part, and `begin` lets the service forget it.
  const session = new AttemptFileSession(job, () => undefined);
  session.attach(assignment, signal);
  try {
    await session.begin(noPrefetchPaths);
    await returnChanges(
      session,
      kept.map(({ change, source }) => folder.addContent(change, source)),
      results,
    );
    return new ItemsFailedError(failure.message, outcome);
  } catch {
    return undefined;
  } finally {
    session.close();
  }
}

function toKeptOutcome({ from, to }: Range, begunUpTo: number, failure: ItemFailure): PartOutcome {
  const run = { range: { from, to }, receivedUpTo: from, failures: [], intactUpTo: from, effectsFrom: from, begunUpTo };
  return toRefusedOutcome(run, () => failure);
}

function describeFailure(
  { message, hint, fallback, settings }: PartFallbackError,
  keptIn: string,
  item: number,
): ItemFailure {
  const { kind, path = '/', detail } = fallback;
  const remedy = detail === 'open' ? 'Close that file, and run the job again' : hint;
  return {
    code: 'FILES_KEPT',
    message: `${message}, so the job starts no further item. The finished files are in ${keptIn}`,
    hint: kind === 'changed' ? suggestReturn(path, settings) : remedy || undefined,
    item,
    retry: false,
  };
}
