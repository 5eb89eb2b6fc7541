import { Fault, isCommandExit, limits } from '@das/contracts';
import { type AttemptView, ItemsFailedError } from '@das/environments';
import { type PartOutcome, startedItemsMax, toSharedCrashOutcome } from '@das/executor-core';
import { NodeIncompatibleError } from '@das/workers';
import { PartFallbackError } from '../remote/attempt-file-session.js';
import { suggestOwnMachine } from '../remote/own-machine-hint.js';
import type { RemotePart } from '../remote/remote-part.js';

/** Returns the first cause of an error of a remote attempt. A failure of its session kills the worker, so other errors are consequences. */
export async function findCause(thrown: unknown, part: RemotePart, attempt: AttemptView): Promise<unknown> {
  const { failure } = part;
  // A command that runs once and has started cannot move, so a refusal by its node fails it.
  const isStuck = failure instanceof NodeIncompatibleError && attempt.preventStart().unstarted === false;
  const cause = isStuck ? new Fault('WORKSPACE_UNAVAILABLE', failure.message, { hint: failure.hint }) : failure;
  return (await part.requestHint()) ?? cause ?? thrown;
}

/** Converts an error to the failure of items if no other node could avoid it. Returns any other error unchanged. */
export function toFinalError(error: unknown, attempt: AttemptView): unknown {
  const { assignment } = attempt;
  if (!(error instanceof PartFallbackError) || assignment.remoteUse !== 'final') return error;
  // The other writer can be a local node that has arrived since the assignment. A larger part is divided, and so runs again anyway.
  const isSingle = assignment.to - assignment.from === 1;
  const mayPass = error.fallback.kind === 'changed' && isSingle && assignment.attempt < limits.conflictAttemptsMax;
  return mayPass ? error : new ItemsFailedError(error.message, toHomelessOutcome(error, attempt));
}

/** Returns the outcome of a part that neither a remote node nor a local one can run. Each item gets its own part, so only the causes fail. */
function toHomelessOutcome({ message, hint: remedy, settings }: PartFallbackError, attempt: AttemptView): PartOutcome {
  const { from, to } = attempt.assignment;
  const alone = { from, to: Math.min(to, from + startedItemsMax) };
  if (to - from > 1) return toSharedCrashOutcome({ from, to }, from, alone, []);
  // The fallback can be a mere consequence: `cat missing >out` empties a file.
  const exit = attempt.getResults().failures.find(({ code }) => isCommandExit(code));
  const cause = exit === undefined ? '' : `. Before that, ${exit.message}`;
  const text = `${message}, and your machine takes no part in the job${cause}`.slice(0, limits.messageChars);
  const hint = suggestOwnMachine(attempt.spec, remedy, settings.transfer?.keepsInputs);
  return { done: [], failures: [{ code: 'REMOTE_REFUSED', message: text, hint, item: from }], unfinished: [] };
}
