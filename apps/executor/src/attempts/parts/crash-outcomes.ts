/* Decides which items fail, and which run again, after their worker has exited. */
import type { Failure, ItemFailure } from '@das/contracts';
import { type PartOutcome, startedItemsMax, toCrashOutcome, toSharedCrashOutcome } from '@das/executor-core';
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
interface Received {
  /** The first item whose result has not been received. */
  readonly next: number;
  readonly failures: readonly ItemFailure[];
}

/** Returns whether the files of the items stay with the worker until the part ends, so that they are lost with it. */
export function losesFiles({ spec, assignment }: PartContext): boolean {
  return spec.options.outputFiles === true || assignment.remoteUse !== undefined;
}

export function toImportOutcome(
  context: PartContext,
  exit: Exit,
  reason: Failure | undefined,
  limit: ImportLimit,
): PartOutcome {
  const { from, to } = context.assignment;
  const because = { ...limit, timeoutMs: undefined };
  const cause = reason ?? explainExit(context, from, exit, because);
  return toCrashOutcome({ from, to }, from, undefined, addOrigin(context, cause));
}

export function toExitOutcome(context: PartContext, exit: Exit, about: RunDetails, received: Received): PartOutcome {
  const { from, to, kind } = context.assignment;
  const { item, reason, memory } = about;
  const { next, failures } = received;
  const shared = toSharedOutcome(context, about, received);
  if (shared !== undefined) return shared;
  // An item can exceed these limits although its result has been received.
  const first = reason === 'outputFiles' || reason === 'wall' ? from : next;
  const at = item !== undefined && item >= first && item < to ? item : next;
  const because = {
    ended: reason === 'importing' ? undefined : reason,
    memory,
    timeoutMs: context.spec.options.timeoutMs,
  };
  const cause = explainExit(context, at, exit, because);
  if (kind !== 'map') return toFailedOutcome(context, cause);
  const failure = addOrigin(context, cause);
  // The folder of the worker is deleted with the worker. So the files of the finished items are lost, and these items run again.
  if (losesFiles(context) || at < next) return toCrashOutcome({ from, to }, from, at, failure);
  return toCrashOutcome({ from, to }, next, item, failure, failures);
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
 * Gives one more try to an item that has crashed, hung or run out of a resource in a worker of several jobs, because an earlier job may be
 * the cause. That try gets a new worker. An item with ordinary retries uses them first.
 */
export function withNewWorkerRetry<F extends Pick<ItemFailure, 'message' | 'retry'>>(
  { run, spec, assignment }: PartContext,
  failure: F,
): F {
  const isLastTry = assignment.tries >= spec.options.retries;
  return run.hasReusedWorker && isLastTry && failure.retry !== false ? { ...failure, retry: 'newWorker' } : failure;
}

/** Returns the outcome of a crash that each of several started items can have caused. Returns undefined for any other crash. */
function toSharedOutcome(
  context: PartContext,
  { item = 0, startedUpTo = 0, reason }: RunDetails,
  { next, failures }: Received,
): PartOutcome | undefined {
  if (reason === 'outputFiles' || reason === 'aborted') return undefined;
  const range = { from: context.assignment.from, to: context.assignment.to };
  const oldest = Math.max(next, item);
  const running = { from: oldest, to: Math.min(startedUpTo, range.to, oldest + startedItemsMax) };
  if (running.to - running.from < 2) return undefined;
  if (losesFiles(context)) return toSharedCrashOutcome(range, range.from, running, []);
  return toSharedCrashOutcome(range, next, running, failures);
}

/** The reasons to stop a worker that the files or the timers of an earlier job can cause. */
const mayBeInherited = new Set<ExitCause['ended']>(['scratch', 'disk', 'stuck', 'wall']);

function explainExit(context: PartContext, item: number, exit: Exit, cause: ExitCause): Failure {
  const itemText = findItemText(context, item);
  const failure = {
    ...createExitFailure(context.assignment.kind, item, exit, cause, context.run.bounds.words),
    ...(itemText !== undefined && { itemText }),
  };
  if (cause.ended !== undefined)
    return mayBeInherited.has(cause.ended) ? withNewWorkerRetry(context, failure) : failure;
  // Without control groups, SIGKILL is the only sign that the memory of the machine was exhausted.
  return withNewWorkerRetry(context, withMemoryRetry(context, failure, cause.memory || exit.signal === 'SIGKILL'));
}
