import {
  type Assignment,
  type CommitRequest,
  type Failure,
  type Fault,
  type ItemFailure,
  type JobSpec,
  type Range,
  restartSplit,
  findTimeSlice,
} from '@das/contracts';
import {
  type RunResult,
  type ScriptFailure,
  createImportFailure,
  createScriptFailure,
  annotateItem,
} from '@das/workers';
import type { Exit } from '@das/sandbox';
import {
  type PartOutcome,
  type Commit,
  toCrashOutcome,
  divideRest,
  toPartOutcome,
  toRecallOutcome,
  toStoppedOutcome,
} from '@das/executor-core';
import { assertNever } from '@das/kernel';
import type { OutputFilesError } from '../../files/collect-files.js';
import { createCommandFailure, createLostFailure } from '../../commands/command-failures.js';
import { RefusedError } from '@das/store-client';
import { OutputLimit } from '../../output/output-limit.js';
import { createRefusalFailure } from '../../output/store-faults.js';
import { NothingFinishedError } from '../stopping/early-finish.js';
import { CommitFactory } from './commit-factory.js';
import { CrashOutcomes, type ImportLimit } from './crash-outcomes.js';
import type { PartContext, RunDetails } from './part-context.js';

/** Creates the commit of one part from the output that has been received. */
export abstract class PartCommits {
  readonly failures: ItemFailure[] = [];
  /** The first item whose result has not been received. */
  protected next: number;
  /** True while the worker has reported an item whose result or failure is not recorded yet. */
  protected isExplaining = false;
  /** True if a failed item possibly still runs in the worker. Its retry must wait for the end of the worker, so the part is not divided. */
  protected hasGivenUp = false;
  /** Limits the output of a step. The worker limits the result of each item. */
  protected readonly limit: OutputLimit;
  protected readonly commits: CommitFactory;
  protected readonly crashes: CrashOutcomes;

  constructor(
    protected readonly spec: JobSpec,
    protected readonly part: Assignment,
    protected readonly context: PartContext,
  ) {
    this.next = part.from;
    this.commits = new CommitFactory(spec, part, context);
    this.crashes = new CrashOutcomes(spec, part, context, this.commits);
    this.limit = new OutputLimit(context.bounds.stepOutputBytes, () => context.stopper.stop('stepOutput'));
  }

  /** Returns the commit for the result of a run. @throws NothingFinishedError; RefusedError; StoppedError; Fault of the store. */
  async toCommit(end: RunResult, about: RunDetails): Promise<Commit> {
    const range = { from: this.part.from, to: this.part.to };
    switch (end.kind) {
      case 'ended': {
        const failure =
          this.context.command &&
          createCommandFailure(this.context.command, await this.context.stopper.readLimitHits());
        if (failure !== undefined) return this.commits.createFatal(failure);
        // The worker exceeded the output limit, but finished before the executor could stop it. The output beyond the limit is missing, so
        // the part is treated as if the worker had been stopped.
        if (this.limit.over) return this.#toExitCommit({ code: 0, signal: null }, about);
        if (about.finishesEarly) return this.#toStoppedCommit(range, about.busyMs, end.isSpent === true);
        if (this.part.kind === 'map') return this.commits.create(this.#toMapOutcome(range, about), about.busyMs);
        return this.commits.create(toPartOutcome(range, range.to), about.busyMs, end.items);
      }
      case 'failed':
        return this.commits.create(
          this.commits.toFailedOutcome(createScriptFailure(end.failure), end.failure.retry),
          about.busyMs,
        );
      case 'fatal':
        return this.toImportFailureCommit(end.failure);
      case 'differs':
        return this.restart(end.reason);
      case 'gone':
        if (!about.diedInShutdown) return this.#toExitCommit(end.exit, about);
        if (this.crashes.losesFiles) throw new NothingFinishedError();
        return this.#toStoppedCommit(range, about.busyMs, true);
      default:
        return assertNever(end);
    }
  }

  /**
   * Returns the commit that divides this part while its worker continues the items before `begunUpTo`, or undefined if it cannot be divided
   * now. `busyMs` is the time of the finished items. `ranMs` also includes the running ones.
   */
  toRecallCommit(begunUpTo: number, busyMs: number, ranMs: number): Commit | undefined {
    const timeSlice = findTimeSlice(this.part);
    const outcome = toRecallOutcome(this.part, { from: this.next, to: begunUpTo }, this.failures);
    if (outcome === undefined || timeSlice === undefined || this.isExplaining || this.hasGivenUp) return undefined;
    return this.commits.create(
      divideRest(outcome, this.part, ranMs, timeSlice, this.spec.options.itemsPerSlot),
      busyMs,
    );
  }

  /** Fails the whole part without a retry, because the script would fail on every node. */
  toImportFailureCommit(failure: ScriptFailure): Commit {
    return this.commits.createFatal(createImportFailure(failure));
  }

  /** Returns the commit for items that fail without a report of a worker. */
  toFailedCommit(outcome: PartOutcome): Commit {
    const failures = outcome.failures.map((one) =>
      this.commits.withOrigin({ ...one, itemText: this.context.findItemText?.(one.item) }),
    );
    return this.commits.create({ ...outcome, failures }, 0);
  }

  /** Fails the job, because its command may have started in an earlier run and must not run a second time. */
  toLostCommit(): Commit {
    return this.commits.createFatal(createLostFailure(this.context.node));
  }

  /**
   * Fails the part without a retry, because the store permanently rejects its output or one of its requests. The store would also reject
   * them after a retry on another node.
   */
  toRefusalCommit(fault: Fault): Commit {
    return this.commits.createFatal(createRefusalFailure(this.part.part, fault));
  }

  /**
   * Returns the commit for a part whose files cannot be returned. Only the item that wrote these files fails. All other items of the part
   * run again, because one row of output can contain the results of several items.
   */
  toFilesCommit({ item, message }: OutputFilesError, busyMs: number): Commit {
    const { from, to, kind } = this.part;
    const failure = this.commits.withOrigin({
      code: 'ITEM_LIMIT' as const,
      message,
      annotations: [annotateItem(item)],
    });
    if (kind !== 'map') return this.commits.create(this.commits.toFailedOutcome(failure), busyMs);
    return this.commits.create(toCrashOutcome({ from, to }, from, item, failure), busyMs);
  }

  /** Returns the commit for a worker that exited during the import. The failure is assigned to the first item. */
  toImportCrashCommit(exit: Exit, reason: Failure | undefined, limit: ImportLimit): Commit {
    return this.commits.create(this.crashes.toImportOutcome(exit, reason, limit), 0);
  }

  #toExitCommit(exit: Exit, about: RunDetails): Commit {
    const received = { next: this.next, failures: this.failures };
    return this.commits.create(this.crashes.toExitOutcome(exit, about, received), about.busyMs);
  }

  /** @throws NothingFinishedError. A remote worker cannot separate the files of an interrupted item from those of the finished ones. */
  #toStoppedCommit(range: Range, busyMs: number, isInterrupted: boolean): Commit {
    const outcome = toStoppedOutcome(range, this.next, this.failures);
    if (
      outcome.done.length + outcome.failures.length === 0 ||
      (isInterrupted && this.context.readFetchedBytes() !== undefined)
    )
      throw new NothingFinishedError();
    const commit = this.commits.create(outcome, busyMs);
    // The leader decides how a job that stops ends.
    return { ...commit, request: { ...commit.request, mayEndJob: undefined } };
  }

  #toMapOutcome(range: Range, { busyMs, isCut }: RunDetails): PartOutcome {
    if (this.context.isKept === true && this.next === range.from)
      throw new Error('the worker did not run the items that it had kept');
    if (this.next === range.from && !isCut)
      throw new Error('the worker started no item, because its journal is fenced or cannot be written');
    const outcome = toPartOutcome(range, this.next, this.failures);
    const timeSlice = findTimeSlice(this.part);
    const { itemsPerSlot } = this.spec.options;
    // The part ended early, because its files reached the limit. Divide the remaining items into parts that take about as long as this
    // part.
    if (isCut) return divideRest(outcome, range, busyMs, { partMs: busyMs }, itemsPerSlot);
    return timeSlice === undefined ? outcome : divideRest(outcome, range, busyMs, timeSlice, itemsPerSlot);
  }

  protected async restart(reason: string): Promise<never> {
    const { body } = await this.context.store.askUntilReply(
      restartSplit,
      { attempt: this.ref, reason },
      this.context.signal,
    );
    throw new RefusedError(body.outcome === 'jobEnded' ? 'jobEnded' : 'staleAttempt');
  }

  get ref(): CommitRequest['attempt'] {
    return this.commits.ref;
  }
}
