import { type CommittedAttempt, type Failure, type JobCounts, inDoubtFailure, limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';

/**
 * Number of failed items after which a job ends if none of its items has succeeded. The script is then probably wrong. For a command such
 * as `grep`, a failure is an ordinary answer. So there, only its first items count, and only if the shell could not run them.
 */
export const failFastThreshold = 20;

/** The counts that the store reported when the parts of a job were loaded, plus the results that have arrived since then. */
export class JobResults {
  committed = 0;
  /** The committed items by node. Only clients read them, so the items of a lost report may be missing. */
  readonly shares = new Map<NodeId, number>();
  firstFailure: Failure | undefined;
  /** The reason why the whole job must fail. */
  fatal: Failure | undefined;
  /** The failure after which no further item starts, whatever the options are. A new leader knows it only if it is the first one. */
  halting: Failure | undefined;
  /** How many of the first items of a command have not run. A new leader starts at 0, which only lets a wrong command run longer. */
  notRun = 0;
  /** How many of the failed items were in doubt. They say nothing about the others. A new leader starts at 0. */
  inDoubt = 0;
  #reportedFailures = 0;
  #storedFailures = 0;

  constructor(counts: JobCounts) {
    this.addRange(counts);
  }

  /** Number of failed items. Reports can be lost, and the store counts the same failures. So this is the larger count, not the sum. */
  get failed(): number {
    return Math.max(this.#reportedFailures, this.#storedFailures);
  }

  /** Fails the job, unless it has an earlier reason to fail. */
  fail(failure: Failure | undefined): void {
    this.fatal ??= failure && { ...failure, message: failure.message.slice(0, limits.messageChars) };
  }

  addCommit({ node, kind, items, failed, fatal }: CommittedAttempt): void {
    if (kind === 'map') {
      this.committed += items;
      this.shares.set(node, items + (this.shares.get(node) ?? 0));
      this.#reportedFailures += failed.length;
    } else this.fail(failed[0]);
    for (const failure of failed) {
      const { code, item = Infinity } = failure;
      if (this.firstFailure === undefined || item < (this.firstFailure.item ?? 0)) this.firstFailure = failure;
      if (code === 'COMMAND_NOT_RUN' && item < failFastThreshold) this.notRun += 1;
      if (code === inDoubtFailure.code) this.inDoubt += 1;
      // Further items would have their effects, and lose their output too.
      if (code === 'OUTPUT_LOST') this.fail(failure);
      this.#noteHalt(failure);
    }
    this.fail(fatal);
  }

  /** Adds the stored counts of items that were not counted yet. */
  addRange(counts: JobCounts): void {
    this.committed += counts.committed;
    this.#reportedFailures += counts.failed;
    this.refresh(counts);
  }

  /** Takes the failures from stored counts, which can include items that were counted already. */
  refresh({ failed, firstFailure, fatal }: JobCounts): void {
    this.#storedFailures = Math.max(this.#storedFailures, failed);
    this.firstFailure ??= firstFailure;
    this.#noteHalt(firstFailure);
    this.fail(fatal);
  }

  /** The files of further items could probably not return either. The running ones may finish, so that their files are kept too (ADR 30). */
  #noteHalt(failure: Failure | undefined): void {
    if (failure?.code === 'FILES_KEPT') this.halting ??= failure;
  }
}
