/* Explains why a worker has exited. The core then decides which items fail. */
import { type Failure, type ItemFailure, countUsedRetries, mayRunAgain } from '@das/contracts';
import {
  type EndedRun,
  type Interruption,
  type PartOutcome,
  createBystanderFailure,
  toCrashOutcome,
  toFailedOnlyOutcome,
} from '@das/executor-core';
import type { Exit } from '@das/sandbox';
import { type ExitCause, type LimitKind, createExitFailure } from '@das/workers';
import { competesForMemory, withWiderRetry } from '../stopping/job-limits.js';
import { addOrigin, findItemText, toFailedOutcome } from './commit-request.js';
import type { PartContext, RunDetails } from './part-context.js';

/** The limits that a worker has reached during the import. */
export interface ImportLimit {
  readonly memory: boolean;
  readonly ended: LimitKind | undefined;
}

/** The last report of a worker before its exit. */
type Received = Pick<EndedRun, 'next' | 'failures'>;

/** Returns whether the end of the worker takes files of the items before `end` with it. */
export const losesFiles = ({ run }: PartContext, end: number): boolean =>
  end > (run.setup.hooks?.readHeldFiles?.().intactUpTo ?? end);

export const toEndedRun = (context: PartContext, { next, failures }: Received, begunUpTo: number): EndedRun => ({
  range: { from: context.assignment.from, to: context.assignment.to },
  next,
  failures,
  begunUpTo,
  mayHaveEffects: context.mayHaveEffects(),
  isBatched: context.spec.options.batchSize !== undefined,
});

/** Returns a run of which nothing can be kept. Its finished items then count like those that it has only begun. */
export const toLostRun = (context: PartContext, begunUpTo: number): EndedRun =>
  toEndedRun(context, { next: context.assignment.from, failures: [] }, begunUpTo);

export function toImportOutcome(
  context: PartContext,
  exit: Exit,
  reason: Failure | undefined,
  limit: ImportLimit,
): PartOutcome {
  const { from, to } = context.assignment;
  const because = { ...limit, timeoutMs: undefined };
  const cause = reason ?? explainExit(context, from, exit, because);
  return toFailedOnlyOutcome({ from, to }, { ...addOrigin(context, cause), item: from });
}

export function toExitOutcome(context: PartContext, exit: Exit, about: RunDetails, received: Received): PartOutcome {
  const { from, kind } = context.assignment;
  const { reason, memory, suspect, begunUpTo } = about;
  const because = {
    ended: reason === 'importing' ? undefined : reason,
    memory,
    timeoutMs: context.spec.options.timeoutMs,
  };
  if (kind !== 'map') return toFailedOutcome(context, explainExit(context, from, exit, because));
  const explain = (item: number): Failure => explainExit(context, item, exit, because);
  // The position of a worker names only the first item of a batch.
  const interruption = blame(context, context.spec.options.batchSize === undefined ? suspect : 'any', explain);
  if (!losesFiles(context, received.next))
    return toCrashOutcome(toEndedRun(context, received, begunUpTo), interruption);
  const run = toLostRun(context, Math.max(received.next, begunUpTo));
  // The finished items before the first effect have left nothing behind.
  const { effectsFrom = from } = context.run.setup.hooks?.readHeldFiles?.() ?? {};
  const next = Math.min(effectsFrom, received.next);
  const lost = toCrashOutcome({ ...run, range: { ...run.range, from: next }, next }, interruption);
  return next === from ? lost : { ...lost, unfinished: [{ from, to: next }, ...lost.unfinished] };
}

/** Returns an interruption in which the other items name the failure of the suspect. */
export function blame(
  context: PartContext,
  suspect: Interruption['suspect'],
  explain: (item: number) => Failure,
): Interruption {
  const cause = typeof suspect === 'number' ? `its worker has ended (${explain(suspect).message})` : undefined;
  const describe = (item: number, isSuspect: boolean): Failure =>
    addOrigin(context, isSuspect ? explain(item) : addItemText(context, item, createBystanderFailure(item, cause)));
  return { suspect, describe };
}

export function addItemText(context: PartContext, item: number, failure: Failure): Failure {
  const itemText = findItemText(context, item);
  return itemText === undefined ? failure : { ...failure, itemText };
}

/** `wasKilled`: a process of the item was killed, probably for memory. */
export function withMemoryRetry(
  { run, workers, assignment }: PartContext,
  failure: Failure,
  wasKilled: boolean,
): Failure {
  if (!wasKilled || !competesForMemory(run.bounds, workers.slots)) return failure;
  return withWiderRetry(failure, (assignment.slots ?? 1) >= workers.slots);
}

/**
 * Gives one more try to an item without effects that has crashed, hung or run out of a resource in a worker of several jobs, because an earlier
 * job may be the cause. That try gets a new worker. An item with ordinary retries uses them first.
 */
export function withNewWorkerRetry<F extends Pick<ItemFailure, 'message' | 'retry'>>(
  context: PartContext,
  failure: F,
): F {
  const { run, spec, assignment } = context;
  const isLastTry = countUsedRetries(assignment) >= spec.options.retries;
  const isFree = run.hasReusedWorker && mayRunAgain({ mayHaveEffects: context.mayHaveEffects() });
  return isFree && isLastTry && failure.retry !== false ? { ...failure, retry: 'newWorker' } : failure;
}

/** The reasons to stop a worker that the files or the timers of an earlier job can cause. */
const mayBeInherited = new Set<ExitCause['ended']>(['scratch', 'disk', 'stuck', 'wall']);

function explainExit(context: PartContext, item: number, exit: Exit, cause: ExitCause): Failure {
  const { assignment, run } = context;
  const failure = addItemText(context, item, createExitFailure(assignment.kind, item, exit, cause, run.bounds.words));
  if (cause.ended !== undefined)
    return mayBeInherited.has(cause.ended) ? withNewWorkerRetry(context, failure) : failure;
  // Without control groups, SIGKILL is the only sign that the memory of the machine was exhausted.
  return withNewWorkerRetry(context, withMemoryRetry(context, failure, cause.memory || exit.signal === 'SIGKILL'));
}
