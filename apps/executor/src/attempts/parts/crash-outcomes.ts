import type { Assignment, Failure, ItemFailure, JobSpec } from '@das/contracts';
import { type PartOutcome, startedItemsMax, toCrashOutcome, toSharedCrashOutcome } from '@das/executor-core';
import type { Exit } from '@das/sandbox';
import { type ExitCause, type LimitKind, createExitFailure } from '@das/workers';
import { withWiderRetry } from '../stopping/job-limits.js';
import type { CommitFactory } from './commit-factory.js';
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

/** Decides which items fail, and which run again, after their worker has exited. */
export class CrashOutcomes {
  constructor(
    private readonly spec: JobSpec,
    private readonly part: Assignment,
    private readonly context: PartContext,
    private readonly commits: Pick<CommitFactory, 'withOrigin' | 'toFailedOutcome'>,
  ) {}

  /** Whether the files of the items stay with the worker until the part ends, so that they are lost with it. */
  get losesFiles(): boolean {
    return this.spec.options.outputFiles === true || this.part.remoteUse !== undefined;
  }

  toImportOutcome(exit: Exit, reason: Failure | undefined, limit: ImportLimit): PartOutcome {
    const { from, to } = this.part;
    const because = { ...limit, timeoutMs: undefined };
    const cause = reason ?? this.#explainExit(from, exit, because);
    return toCrashOutcome({ from, to }, from, undefined, this.commits.withOrigin(cause));
  }

  toExitOutcome(exit: Exit, about: RunDetails, received: Received): PartOutcome {
    const { from, to, kind } = this.part;
    const { item, reason, memory } = about;
    const { next, failures } = received;
    const shared = this.#toSharedOutcome(about, received);
    if (shared !== undefined) return shared;
    // An item can exceed these limits although its result has been received.
    const first = reason === 'outputFiles' || reason === 'wall' ? from : next;
    const at = item !== undefined && item >= first && item < to ? item : next;
    const because = {
      ended: reason === 'importing' ? undefined : reason,
      memory,
      timeoutMs: this.spec.options.timeoutMs,
    };
    const cause = this.#explainExit(at, exit, because);
    if (kind !== 'map') return this.commits.toFailedOutcome(cause);
    const failure = this.commits.withOrigin(cause);
    // The folder of the worker is deleted with the worker. So the files of the finished items are lost, and these items run again.
    if (this.losesFiles || at < next) return toCrashOutcome({ from, to }, from, at, failure);
    return toCrashOutcome({ from, to }, next, item, failure, failures);
  }

  /** `wasKilled`: a process of the item was killed, probably for memory. */
  withMemoryRetry(failure: Failure, wasKilled: boolean): Failure {
    return wasKilled && this.context.competesForMemory ? withWiderRetry(failure, this.context.hasAllSlots) : failure;
  }

  /** Returns the outcome of a crash that each of several started items can have caused. Returns undefined for any other crash. */
  #toSharedOutcome(
    { item = 0, startedUpTo = 0, reason }: RunDetails,
    { next, failures }: Received,
  ): PartOutcome | undefined {
    if (reason === 'outputFiles' || reason === 'aborted') return undefined;
    const range = { from: this.part.from, to: this.part.to };
    const oldest = Math.max(next, item);
    const running = { from: oldest, to: Math.min(startedUpTo, range.to, oldest + startedItemsMax) };
    if (running.to - running.from < 2) return undefined;
    if (this.losesFiles) return toSharedCrashOutcome(range, range.from, running, []);
    return toSharedCrashOutcome(range, next, running, failures);
  }

  #explainExit(item: number, exit: Exit, cause: ExitCause): Failure {
    const itemText = this.context.findItemText?.(item);
    const failure = {
      ...createExitFailure(this.part.kind, item, exit, cause, this.context.bounds.words),
      ...(itemText !== undefined && { itemText }),
    };
    // Without control groups, SIGKILL is the only sign that the memory of the machine was exhausted.
    return this.withMemoryRetry(failure, cause.ended === undefined && (cause.memory || exit.signal === 'SIGKILL'));
  }
}
