/* Builds the commit of a part from the way in which its run has ended, and from what its sink has received. */
import {
  type Failure,
  type Range,
  countRunningItems,
  findTimeSlice,
  isSandboxed,
  listRangeItems,
} from '@das/contracts';
import { ItemsFailedError } from '@das/environments';
import {
  type Commit,
  type PartOutcome,
  type RecordedPart,
  checkRetry,
  createBystanderFailure,
  divideRest,
  isInterrupted,
  toCrashOutcome,
  toInDoubtOutcome,
  toPartOutcome,
  toRecallOutcome,
  toStoppedOutcome,
  toUnstartedOutcome,
} from '@das/executor-core';
import { assertNever } from '@das/kernel';
import {
  type RunResult,
  type ScriptFailure,
  createAbortFailure,
  createImportFailure,
  createScriptFailure,
  describeExit,
} from '@das/workers';
import { createCommandFailure } from '../../commands/command-failures.js';
import { createRefusalFailure, isPermanent } from '../../output/store-faults.js';
import { NothingFinishedError } from '../stopping/early-finish.js';
import type { RecentAborts } from '../stopping/recent-aborts.js';
import { addOrigin, createCommit, failJob, findItemText, toFailedOutcome } from './commit-request.js';
import { addItemText, losesFiles, toEndedRun, toExitOutcome, withNewWorkerRetry } from './crash-outcomes.js';
import type { PartContext, RunDetails } from './part-context.js';
import type { PartSink } from './part-sink.js';

interface Part {
  readonly context: PartContext;
  readonly sink: PartSink;
}

/** Returns the commit for the result of a run. @throws NothingFinishedError; RefusedError; StoppedError; Fault of the store. */
export async function toRunCommit(part: Part, end: RunResult, about: RunDetails): Promise<Commit> {
  const { context, sink } = part;
  switch (end.kind) {
    case 'ended':
      return toEndedCommit(part, end, about);
    case 'failed':
      return createCommit(context, toFailedStepOutcome(context, end.failure), about.busyMs);
    case 'fatal':
      return failJob(context, createImportFailure(end.failure));
    case 'differs':
      return sink.restart(end.reason);
    case 'gone':
      return toGoneCommit(part, end, about);
    default:
      return assertNever(end);
  }
}

function toFailedStepOutcome(context: PartContext, reported: ScriptFailure): PartOutcome {
  context.run.noteFailure(reported);
  const { retry } = reported.isExhausted === true ? withNewWorkerRetry(context, reported) : reported;
  return toFailedOutcome(context, createScriptFailure(reported), retry);
}

async function toEndedCommit(part: Part, end: RunResult & { kind: 'ended' }, about: RunDetails): Promise<Commit> {
  const { context, sink } = part;
  const { command, run, assignment } = context;
  const { from, to } = assignment;
  const failure = command && createCommandFailure(command, await run.stopper.readLimitHits());
  if (failure !== undefined) return failJob(context, failure);
  // The worker exceeded the output limit, but finished before the executor could stop it. The output beyond the limit is missing, so the
  // part is treated as if the worker had been stopped.
  if (sink.limit.over)
    return createCommit(context, toExitOutcome(context, { code: 0, signal: null }, about, sink), about.busyMs);
  if (about.finishesEarly) return toStoppedCommit(part, about, end.isSpent === true);
  const outcome = assignment.kind === 'map' ? toMapOutcome(part, about) : toPartOutcome({ from, to }, to);
  return createCommit(context, outcome, about.busyMs, end.items);
}

/** An item that was killed together with its worker keeps what it has written until then. */
async function toGoneCommit(part: Part, { exit }: RunResult & { kind: 'gone' }, about: RunDetails): Promise<Commit> {
  const { context, sink } = part;
  if (context.assignment.kind === 'map' && about.begunUpTo <= context.assignment.from && !about.diedInShutdown)
    throw new Error(`${describeExit(exit)} before it began an item`);
  const commit = about.diedInShutdown
    ? toStoppedCommit(part, about, true)
    : createCommit(context, toExitOutcome(context, exit, about, sink), about.busyMs);
  const failures = await Promise.all(commit.request.failures.map((failure) => sink.addItemOutput(failure)));
  return { ...commit, request: { ...commit.request, failures } };
}

/** @throws NothingFinishedError. */
function toStoppedCommit({ context, sink }: Part, { busyMs, begunUpTo }: RunDetails, isSpent: boolean): Commit {
  const outcome = toStoppedOutcome(toEndedRun(context, sink, begunUpTo));
  const isSpoiled = isSpent && losesFiles(context, Math.max(sink.next, begunUpTo));
  if (outcome.done.length + outcome.failures.length === 0 || isSpoiled) throw new NothingFinishedError();
  const commit = createCommit(context, outcome, busyMs);
  // The leader decides how a job that stops ends.
  return { ...commit, request: { ...commit.request, mayEndJob: undefined } };
}

function toMapOutcome({ context, sink }: Part, { busyMs, isCut, begunUpTo }: RunDetails): PartOutcome {
  const run = toEndedRun(context, sink, begunUpTo);
  const { range } = run;
  if (isInterrupted(run)) return toCrashOutcome(run, { suspect: undefined, describe: describeGivenUp(context, sink) });
  if (context.isKept === true && sink.next === range.from)
    throw new Error('the worker did not run the items that it had kept');
  if (sink.next === range.from && !isCut)
    throw new Error('the worker started no item, because its journal is fenced or cannot be written');
  const outcome = toPartOutcome(range, sink.next, sink.failures);
  // A part ends early if its files reach the limit. Its remaining items then form parts that take about as long as this one.
  const timeSlice = isCut ? { partMs: busyMs } : findTimeSlice(context.assignment);
  return timeSlice ? divideRest(outcome, range, busyMs, timeSlice, countRunningItems(context.spec.options)) : outcome;
}

/** A worker gives up items that have run together with a failed one: in one process of a command, or in one call of `combine`. */
function describeGivenUp(context: PartContext, { failures }: PartSink): (item: number) => Failure {
  const cause = failures.at(-1)?.message;
  const shared = cause && `it has run together with an item that has failed (${cause})`;
  return (item) => addOrigin(context, addItemText(context, item, createBystanderFailure(item, shared)));
}

/**
 * Returns the commit that divides a part while its worker continues the items before `begunUpTo`, or undefined if it cannot be divided
 * now. `busyMs` is the time of the finished items. `ranMs` also includes the running ones.
 */
export function toRecallCommit(
  { context, sink }: Part,
  begunUpTo: number,
  busyMs: number,
  ranMs: number,
): Commit | undefined {
  const { assignment, spec } = context;
  const timeSlice = findTimeSlice(assignment);
  const outcome = toRecallOutcome(assignment, { from: sink.next, to: begunUpTo }, sink.failures);
  if (outcome === undefined || timeSlice === undefined || !sink.mayDivide) return undefined;
  const divided = divideRest(outcome, assignment, ranMs, timeSlice, countRunningItems(spec.options));
  return createCommit(context, divided, busyMs);
}

/** Returns the commit with the results that another attempt has recorded. No worker runs. */
export function toRecoveredCommit({ context, sink }: Part, { outcome, rows }: RecordedPart): Commit {
  sink.output.addRows(rows);
  if (outcome.fatal) return failJob(context, outcome.fatal);
  return createCommit(context, outcome, outcome.busyMs, outcome.sealed?.items);
}

/** Returns a commit if a `map` part has items that must not run. `moreInDoubt` are those that an earlier attempt has left in doubt. */
export function findRefusal(
  context: PartContext,
  aborts: RecentAborts,
  moreInDoubt: readonly Range[] = [],
): Commit | undefined {
  const { spec, assignment } = context;
  const inDoubt = [...listRangeItems([...(spec.inDoubt ?? []), ...moreInDoubt], assignment.to, assignment.from)];
  if (inDoubt.length > 0) return toFailedCommit(context, toInDoubtOutcome(assignment, inDoubt));
  // Only a sandbox gives a try beyond the retries, and only to one item. A remote node knows nothing about the earlier run.
  const canHaveEffects = !isSandboxed(spec) || assignment.to - assignment.from > 1 || context.mayHaveEffects();
  const { retries, batchSize } = spec.options;
  const refused = checkRetry(assignment, {
    retries,
    mayHaveEffects: canHaveEffects,
    isBatched: batchSize !== undefined,
  });
  if (refused !== undefined) return toFailedCommit(context, refused);
  const aborted = aborts.list(assignment);
  return aborted.length > 0 ? toAbortedCommit(context, aborted) : undefined;
}

/** Fails these ascending items without a run, because their client has aborted them. The others return to the leader. */
export function toAbortedCommit(context: PartContext, items: readonly number[]): Commit {
  const describe = (item: number) => addOrigin(context, createAbortFailure(item));
  return createCommit(context, toUnstartedOutcome(context.assignment, items, describe));
}

/** Returns the commit for items that fail without a report of a worker. */
function toFailedCommit(context: PartContext, outcome: PartOutcome): Commit {
  const failures = outcome.failures.map((one) =>
    addOrigin(context, { ...one, itemText: findItemText(context, one.item) }),
  );
  return createCommit(context, { ...outcome, failures });
}

/** Returns the commit that reports an error of the attempt. Returns undefined if another node can avoid the error. */
export function toErrorCommit(context: PartContext, error: unknown): Commit | undefined {
  // The store would also reject the output, or the request, after a retry on another node.
  if (isPermanent(error)) return failJob(context, createRefusalFailure(context.assignment.part, error));
  return error instanceof ItemsFailedError ? toFailedCommit(context, error.outcome) : undefined;
}
