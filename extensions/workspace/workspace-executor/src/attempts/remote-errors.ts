import { type Failure, Fault, getOpenInput, isCommandExit, limits, mayRunAgain } from '@das/contracts';
import { type AttemptView, ItemsFailedError } from '@das/environments';
import { type PartOutcome, startedItemsMax, toRefusedOutcome, toSharedCrashOutcome } from '@das/executor-core';
import { WorkerFilesLostError } from '@das/mount';
import { NodeIncompatibleError } from '@das/workers';
import { PartFallbackError } from '../remote/attempt-file-session.js';
import { suggestOwnMachine } from '../remote/own-machine-hint.js';
import type { RemotePart } from '../remote/remote-part.js';

/** Returns the first cause of an error of a remote attempt. A failure of its session kills the worker, so other errors are consequences. */
export function findCause(thrown: unknown, { failure }: RemotePart, attempt: AttemptView): unknown {
  // A command that runs once and has started cannot move, so a refusal by its node fails it.
  const isStuck = failure instanceof NodeIncompatibleError && attempt.preventStart().unstarted === false;
  return isStuck ? new Fault('WORKSPACE_UNAVAILABLE', failure.message, { hint: failure.hint }) : (failure ?? thrown);
}

/** Returns whether remote execution itself has ended a part. All other errors mean that the attempt, or the submitter, was lost. */
const isRefusal = (error: unknown): error is NodeIncompatibleError | WorkerFilesLostError =>
  error instanceof WorkerFilesLostError ||
  (error instanceof NodeIncompatibleError && error.failure !== 'FILES_UNAVAILABLE');

/** Returns the failure of the begun items if their part must not run again. A retry of these items runs locally, if the job has one. */
export function failBegunItems(
  error: unknown,
  { effects, intactUpTo }: RemotePart,
  attempt: AttemptView,
  mayHaveEffects: boolean,
): ItemsFailedError | undefined {
  if (mayRunAgain({ mayHaveEffects, isLost: !isRefusal(error) })) return undefined;
  const { from, to } = attempt.assignment;
  const { receivedUpTo, failures } = attempt.getResults();
  const { effectsFrom = from, begunUpTo } = effects;
  const run = { range: { from, to }, receivedUpTo, failures, intactUpTo, effectsFrom, begunUpTo };
  const outcome = toRefusedOutcome(run, (item) => describeFailure(error as Error, attempt, item));
  return new ItemsFailedError((error as Error).message, outcome);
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
function toHomelessOutcome(error: PartFallbackError, attempt: AttemptView): PartOutcome {
  const { from, to } = attempt.assignment;
  const alone = { from, to: Math.min(to, from + startedItemsMax) };
  if (to - from > 1) return toSharedCrashOutcome({ from, to }, from, alone, []);
  return { done: [], failures: [{ ...describeFailure(error, attempt, from), item: from }], unfinished: [] };
}

function describeFailure(error: Error & { readonly hint?: string }, attempt: AttemptView, item: number): Failure {
  const { spec, assignment } = attempt;
  // The fallback can be a mere consequence: `cat missing >out` empties a file.
  const exit = attempt.getResults().failures.find((one) => one.item === item && isCommandExit(one.code));
  const before = exit === undefined ? '' : `. Before that, ${exit.message}`;
  const keepsInputs = error instanceof PartFallbackError && error.settings.transfer?.keepsInputs;
  const again = getOpenInput(spec) === undefined ? `run das retry ${spec.job}` : 'submit it again';
  const [rest, hint] =
    assignment.remoteUse === 'final'
      ? [', and your machine takes no part in the job', suggestOwnMachine(spec, error.hint, keepsInputs)]
      : [
          '. The item may have had effects, such as a request, so it is not repeated',
          `If the item may run a second time, ${again}. Your machine then runs it`,
        ];
  return { code: 'REMOTE_REFUSED', message: `${error.message}${rest}${before}`.slice(0, limits.messageChars), hint };
}
