/* Converts the outcome of a part to the request that the store gets. */
import { type CommitRequest, type Failure, type ItemFailure, isSandboxed, limits } from '@das/contracts';
import { type Commit, type PartOutcome, countDoneItems, createFatalCommit, fitFailures } from '@das/executor-core';
import type { PartContext } from './part-context.js';

/** `items` is the number of items that a `split` has returned. */
export function createCommit(context: PartContext, outcome: PartOutcome, busyMs = 0, items = 0): Commit {
  const keepsOutput = outcome.done.length > 0;
  const sealed = context.assignment.kind === 'split' && keepsOutput ? { sealed: { items } } : {};
  const request = { ...createRequest(context, outcome, busyMs), ...sealed };
  return { request, keepsOutput, items: countDoneItems(outcome) };
}

/** Returns a commit that fails the whole job, without a retry. */
export function failJob(context: PartContext, failure: Failure): Commit {
  const request = createRequest(context, { done: [], failures: [], unfinished: [] }, 0);
  return createFatalCommit(request, context.run.setup.mask.hideInFailure(failure));
}

/** Returns the outcome of a part that fails as a whole. */
export function toFailedOutcome(context: PartContext, failure: Failure, retry?: ItemFailure['retry']): PartOutcome {
  const failed = { ...addOrigin(context, failure), item: context.assignment.from };
  return { done: [], failures: [{ ...failed, ...(retry !== undefined && { retry }) }], unfinished: [] };
}

/** Adds the part and the node to a failure, and hides the values of the job's variables in it. */
export function addOrigin<F extends Failure>({ run, assignment, workers }: PartContext, failure: F): F {
  return { ...run.setup.mask.hideInFailure(failure), part: assignment.part, node: workers.node };
}

/** Returns the beginning of an item of a command. The worker of a script reports its items itself. */
export function findItemText({ spec, input }: PartContext, item: number): string | undefined {
  return spec.command === undefined || input.hasFiles ? undefined : input.findText(item);
}

export function toAttemptRef({ assignment }: PartContext): CommitRequest['attempt'] {
  const { job, generation, part, attempt } = assignment;
  return { job, generation, part, attempt };
}

function createRequest(context: PartContext, outcome: PartOutcome, busyMs: number): CommitRequest {
  const { spec, assignment, workers } = context;
  return {
    attempt: toAttemptRef(context),
    node: workers.node,
    runId: context.runId,
    sandbox: isSandboxed(spec) ? workers.sandbox.layer : undefined,
    rows: [],
    done: [...outcome.done],
    failures: toSentFailures(context, outcome.failures),
    unfinished: [...outcome.unfinished],
    ...(outcome.kept && { kept: outcome.kept }),
    busyMs,
    ...(outcome.failures.length > 0 && context.mayHaveEffects() && { mayHaveEffects: true }),
    ...(outcome.failures.length > 1 && spec.options.batchSize !== undefined && { isBatched: true }),
    ...(context.locks.isUsed && { usesLocks: true }),
    ...(assignment.place && { hasPlace: true }),
    ...(assignment.mayEndJob === true ? { mayEndJob: true } : {}),
  };
}

/** Returns the failures in a form that fits into one message. */
export function toSentFailures(context: PartContext, failures: readonly ItemFailure[]): ItemFailure[] {
  if (context.spec.options.batchSize !== undefined) return fitFailures(failures);
  return failures.map((failure, i) => {
    const named = addFileName(context, failure);
    return i < limits.fullFailuresMax ? named : shorten(named);
  });
}

/** Shows a failed file by its name. The text of such an item would mainly show its encoded content. */
function addFileName({ input }: PartContext, failure: ItemFailure): ItemFailure {
  const itemText = input.files?.findName(failure.item);
  return itemText === undefined ? failure : { ...failure, itemText };
}

/** Maximum length of each text of a shortened failure. With it, the largest number of failures fits into a commit. */
const shortChars = 300;

function shorten(failure: ItemFailure): ItemFailure {
  const cut = (text: string, chars = shortChars): string => [...text].slice(0, chars).join('');
  const { message, hint, itemText, traceback, thrown } = failure;
  return {
    ...failure,
    message: cut(message),
    ...(hint !== undefined && { hint: cut(hint) }),
    ...(itemText !== undefined && { itemText: cut(itemText) }),
    ...(traceback !== undefined && traceback.length > 3 * shortChars && { traceback: undefined }),
    ...(thrown !== undefined && { thrown: thrown.map(({ message, code }) => ({ message: cut(message, 80), code })) }),
  };
}
