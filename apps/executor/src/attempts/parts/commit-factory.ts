import {
  type Assignment,
  type CommitRequest,
  type Failure,
  type ItemFailure,
  type JobSpec,
  limits,
} from '@das/contracts';
import { type Commit, type PartOutcome, countDoneItems, createFatalCommit, retryOnlyCrash } from '@das/executor-core';
import type { PartContext } from './part-context.js';

/** Converts the outcome of a part to the request that the store gets. */
export class CommitFactory {
  constructor(
    private readonly spec: JobSpec,
    private readonly part: Assignment,
    private readonly context: PartContext,
  ) {}

  createFatal(failure: Failure): Commit {
    return createFatalCommit(
      this.#request({ done: [], failures: [], unfinished: [] }, 0),
      this.context.hideSecrets(failure),
    );
  }

  create(outcome: PartOutcome, busyMs: number, items?: number): Commit {
    const keepsOutput = outcome.done.length > 0;
    const sealed = this.part.kind === 'split' && keepsOutput ? { sealed: { items: items ?? 0 } } : {};
    return { request: { ...this.#request(outcome, busyMs), ...sealed }, keepsOutput, items: countDoneItems(outcome) };
  }

  /** Returns the outcome of a part that fails as a whole. */
  toFailedOutcome(failure: Failure, retry?: ItemFailure['retry']): PartOutcome {
    const failed = { ...this.withOrigin(failure), item: this.part.from, ...(retry !== undefined && { retry }) };
    return { done: [], failures: [failed], unfinished: [] };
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

  withOrigin<F extends Failure>(failure: F): F {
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
