import {
  type Assignment,
  type CommitRequest,
  type Failure,
  type Fault,
  type ItemFailure,
  type JobSpec,
  type Range,
  limits,
  restartSplit,
  findTimeSlice,
} from '@das/contracts';
import {
  type ExitCause,
  type LimitKind,
  type RunResult,
  type ScriptFailure,
  createExitFailure,
  createImportFailure,
  createScriptFailure,
} from '@das/workers';
import type { Exit } from '@das/sandbox';
import {
  type PartOutcome,
  type Commit,
  retryOnlyCrash,
  toCrashOutcome,
  toSharedCrashOutcome,
  countDoneItems,
  divideRest,
  toInDoubtOutcome,
  toPartOutcome,
  toRecallOutcome,
  toStoppedOutcome,
  createFatalCommit,
} from '@das/executor-core';
import { assertNever } from '@das/kernel';
import type { OutputFilesError } from '../../files/collect-files.js';
import { createCommandFailure, createLostFailure } from '../../commands/command-failures.js';
import { RefusedError } from '../../output/output.js';
import { OutputLimit } from '../../output/output-limit.js';
import { createRefusalFailure } from '../../output/store-faults.js';
import { NothingFinishedError } from '../early-finish.js';
import { withWiderRetry } from '../job-limits.js';
import type { PartContext, RunDetails } from './part-context.js';

/** Maximum number of items that a worker may have started and not reported. A commit can name each of them. */
export const startedItemsMax = 900;

/** Creates the commit of one part from the output that has been received. */
export abstract class PartCommits {
  protected readonly failures: ItemFailure[] = [];
  /** The first item whose result has not been received. */
  protected next: number;
  /** True while the worker has reported an item whose result or failure is not recorded yet. */
  protected isExplaining = false;
  /** Limits the output of a step. The worker limits the result of each item. */
  protected readonly limit: OutputLimit;

  constructor(
    protected readonly spec: JobSpec,
    protected readonly part: Assignment,
    protected readonly context: PartContext,
  ) {
    this.next = part.from;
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
        if (failure !== undefined) return this.toFatalCommit(failure);
        // The worker exceeded the output limit, but finished before the executor could stop it. The output beyond the limit is missing, so
        // the part is treated as if the worker had been stopped.
        if (this.limit.over) return this.#toExitCommit({ code: 0, signal: null }, about);
        if (about.finishesEarly) return this.#toStoppedCommit(range, about.busyMs, end.isSpent === true);
        if (this.part.kind === 'map') return this.commit(this.#toMapOutcome(range, about), about.busyMs);
        return this.commit(toPartOutcome(range, range.to), about.busyMs, end.items);
      }
      case 'failed':
        return this.commit(this.#toFailedOutcome(createScriptFailure(end.failure), end.failure.retry), about.busyMs);
      case 'fatal':
        return this.toImportFailureCommit(end.failure);
      case 'differs':
        return this.restart(end.reason);
      case 'gone':
        if (!about.diedInShutdown) return this.#toExitCommit(end.exit, about);
        if (this.#holdsFiles) throw new NothingFinishedError();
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
    if (outcome === undefined || timeSlice === undefined || this.isExplaining) return undefined;
    return this.commit(divideRest(outcome, this.part, ranMs, timeSlice, this.spec.options.itemsPerSlot), busyMs);
  }

  /** Fails the whole part without a retry, because the script would fail on every node. */
  toImportFailureCommit(failure: ScriptFailure): Commit {
    return this.toFatalCommit(createImportFailure(failure));
  }

  /** Fails these ascending items without a run, and returns the others to the leader. */
  toInDoubtCommit(items: readonly number[]): Commit {
    const outcome = toInDoubtOutcome(this.part, items);
    const failures = outcome.failures.map((one) =>
      this.withOrigin({ ...one, itemText: this.context.findItemText?.(one.item) }),
    );
    return this.commit({ ...outcome, failures }, 0);
  }

  /** Fails the job, because its command may have started in an earlier run and must not run a second time. */
  toLostCommit(): Commit {
    return this.toFatalCommit(createLostFailure(this.context.node));
  }

  /**
   * Fails the part without a retry, because the store permanently rejects its output or one of its requests. The store would also reject
   * them after a retry on another node.
   */
  toRefusalCommit(fault: Fault): Commit {
    return this.toFatalCommit(createRefusalFailure(this.part.part, fault));
  }

  protected toFatalCommit(failure: Failure): Commit {
    return createFatalCommit(
      this.#request({ done: [], failures: [], unfinished: [] }, 0),
      this.context.hideSecrets(failure),
    );
  }

  /**
   * Returns the commit for a part whose files cannot be returned. Only the item that wrote these files fails. All other items of the part
   * run again, because one row of output can contain the results of several items.
   */
  toFilesCommit({ item, message }: OutputFilesError, busyMs: number): Commit {
    const { from, to, kind } = this.part;
    const failure = this.withOrigin({ code: 'ITEM_LIMIT' as const, message });
    if (kind !== 'map') return this.commit(this.#toFailedOutcome(failure), busyMs);
    return this.commit(toCrashOutcome({ from, to }, from, item, failure), busyMs);
  }

  /** Returns the commit for a worker that exited during the import. The failure is assigned to the first item. */
  toImportCrashCommit(
    exit: Exit,
    reason: Failure | undefined,
    limit: { readonly memory: boolean; readonly ended: LimitKind | undefined },
  ): Commit {
    const { from, to } = this.part;
    const because = { ...limit, timeoutMs: undefined };
    const cause = reason ?? this.#explainExit(from, exit, because);
    return this.commit(toCrashOutcome({ from, to }, from, undefined, this.withOrigin(cause)), 0);
  }

  #toExitCommit(exit: Exit, about: RunDetails): Commit {
    const { from, to, kind } = this.part;
    const { item, reason, memory, busyMs } = about;
    const shared = this.#toSharedOutcome(about);
    if (shared !== undefined) return this.commit(shared, busyMs);
    // An item can exceed these limits although its result has been received.
    const first = reason === 'outputFiles' || reason === 'wall' ? from : this.next;
    const at = item !== undefined && item >= first && item < to ? item : this.next;
    const because = {
      ended: reason === 'importing' ? undefined : reason,
      memory,
      timeoutMs: this.spec.options.timeoutMs,
    };
    const cause = this.#explainExit(at, exit, because);
    if (kind !== 'map') return this.commit(this.#toFailedOutcome(cause), busyMs);
    const failure = this.withOrigin(cause);
    // The folder of the worker is deleted with the worker. So the files of the finished items are lost, and these items run again.
    if (this.#holdsFiles || at < this.next) return this.commit(toCrashOutcome({ from, to }, from, at, failure), busyMs);
    return this.commit(toCrashOutcome({ from, to }, this.next, item, failure, this.failures), busyMs);
  }

  /** Whether the files of the items stay with the worker until the part ends. */
  get #holdsFiles(): boolean {
    return this.spec.options.outputFiles === true || this.part.remoteUse !== undefined;
  }

  /** Returns the outcome of a crash that each of several started items can have caused. Returns undefined for any other crash. */
  #toSharedOutcome({ item = 0, startedUpTo = 0, reason }: RunDetails): PartOutcome | undefined {
    if (reason === 'outputFiles') return undefined;
    const range = { from: this.part.from, to: this.part.to };
    const oldest = Math.max(this.next, item);
    const running = { from: oldest, to: Math.min(startedUpTo, range.to, oldest + startedItemsMax) };
    if (running.to - running.from < 2) return undefined;
    if (this.#holdsFiles) return toSharedCrashOutcome(range, range.from, running, []);
    return toSharedCrashOutcome(range, this.next, running, this.failures);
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

  /** `wasKilled`: a process of the item was killed, probably for memory. */
  protected withMemoryRetry(failure: Failure, wasKilled: boolean): Failure {
    return wasKilled && this.context.competesForMemory ? withWiderRetry(failure, this.context.hasAllSlots) : failure;
  }

  /** @throws NothingFinishedError. A remote worker cannot separate the files of an interrupted item from those of the finished ones. */
  #toStoppedCommit(range: Range, busyMs: number, isInterrupted: boolean): Commit {
    const outcome = toStoppedOutcome(range, this.next, this.failures);
    if (
      outcome.done.length + outcome.failures.length === 0 ||
      (isInterrupted && this.context.readFetchedBytes() !== undefined)
    )
      throw new NothingFinishedError();
    const commit = this.commit(outcome, busyMs);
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

  #toFailedOutcome(failure: Failure, retry?: ItemFailure['retry']): PartOutcome {
    const failed = { ...this.withOrigin(failure), item: this.part.from, ...(retry !== undefined && { retry }) };
    return { done: [], failures: [failed], unfinished: [] };
  }

  protected async restart(reason: string): Promise<never> {
    const { body } = await this.context.store.askUntilReply(
      restartSplit,
      { attempt: this.ref, reason },
      this.context.signal,
    );
    throw new RefusedError(body.outcome === 'jobEnded' ? 'jobEnded' : 'staleAttempt');
  }

  protected commit(outcome: PartOutcome, busyMs: number, items?: number): Commit {
    const keepsOutput = outcome.done.length > 0;
    const sealed = this.part.kind === 'split' && keepsOutput ? { sealed: { items: items ?? 0 } } : {};
    return { request: { ...this.#request(outcome, busyMs), ...sealed }, keepsOutput, items: countDoneItems(outcome) };
  }

  #request(outcome: PartOutcome, busyMs: number): CommitRequest {
    return {
      attempt: this.ref,
      node: this.context.node,
      runId: this.context.run,
      sandbox: this.context.sandbox,
      rows: [],
      done: [...outcome.done],
      failures: outcome.failures.map((failure, i) => {
        const named = this.#withFileName(this.spec.retriesOnlyCrashes === true ? retryOnlyCrash(failure) : failure);
        return i < limits.fullFailuresMax ? named : shorten(named);
      }),
      unfinished: [...outcome.unfinished],
      ...(outcome.kept && { kept: outcome.kept }),
      busyMs,
      ...(this.context.locks.isUsed && { usesLocks: true }),
      ...(this.part.mayEndJob === true ? { mayEndJob: true } : {}),
    };
  }

  /** Shows a failed file by its name. The text of such an item would mainly show its encoded content. */
  #withFileName(failure: ItemFailure): ItemFailure {
    const itemText = this.context.items.files?.findName(failure.item);
    return itemText === undefined ? failure : { ...failure, itemText };
  }

  get ref(): CommitRequest['attempt'] {
    const { job, generation, part, attempt } = this.part;
    return { job, generation, part, attempt };
  }

  protected withOrigin<F extends Failure>(failure: F): F {
    return { ...this.context.hideSecrets(failure), part: this.part.part, node: this.context.node };
  }
}

/** Maximum length of each text of a shortened failure. With it, the largest number of failures fits into a commit. */
const shortChars = 300;

function shorten(failure: ItemFailure): ItemFailure {
  const cut = (text: string): string => [...text].slice(0, shortChars).join('');
  const { message, hint, itemText, traceback } = failure;
  return {
    ...failure,
    message: cut(message),
    ...(hint !== undefined && { hint: cut(hint) }),
    ...(itemText !== undefined && { itemText: cut(itemText) }),
    ...(traceback !== undefined && traceback.length > 3 * shortChars && { traceback: undefined }),
  };
}
