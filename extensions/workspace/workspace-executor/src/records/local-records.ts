import type { CommitRequest, Ranges } from '@das/contracts';
import type { AttemptView, WorkerHooks } from '@das/environments';
import type { Commit } from '@das/executor-core';
import type { RunResult } from '@das/workers';
import { type IntentContext, AttemptIntent } from './attempt-intent.js';
import { type AttemptJournal, type JournalContext, createJournal } from './attempt-journal.js';

export type RecordsContext = JournalContext & IntentContext;

/** The files with which a local attempt keeps its finished items from running again: its journal and its intent. A remote node opens neither. */
export class LocalRecords {
  /** Set if the attempt runs the items of a command. */
  readonly #journal: AttemptJournal | undefined;
  /** Like the journal, but also for functions. */
  readonly #intent: AttemptIntent | undefined;

  constructor(
    context: RecordsContext,
    private readonly attempt: AttemptView,
  ) {
    const { spec, assignment, signal, items } = attempt;
    this.#journal = createJournal(context, spec, assignment, signal);
    // Only then can a later job keep the results of single items of this attempt.
    if (assignment.kind === 'map' && !spec.functions.reduce)
      this.#intent = new AttemptIntent(context, spec, assignment, items, this.#journal);
  }

  /** Writes both files. Can be called in advance, and again. @throws the errors of {@link AttemptJournal.open}. */
  async open(): Promise<void> {
    await Promise.all([this.#journal?.open(), this.#intent?.write()]);
  }

  /** Returns the items that an earlier attempt of this job may have finished. Must be called after {@link open}. */
  async findInDoubt(): Promise<Ranges | undefined> {
    return this.#intent?.findInDoubt();
  }

  readonly hooks: WorkerHooks = {
    handOver: async (worker) => {
      this.#intent?.markWorker('working');
      return this.#journal?.handOver(worker.gone);
    },
    complete: async (commit, _worker, end) => (end === undefined ? commit : this.#complete(commit, end)),
  };

  #complete(commit: Commit, end: RunResult): Commit {
    const isReported = end.kind === 'ended' && end.isSpent !== true;
    if (isReported) {
      this.#journal?.markReported();
      this.#intent?.markWorker('reported');
    }
    // The journal knows more than the commit, and a remote node would not read it.
    const isInterrupted = end.kind === 'gone' || (end.kind === 'ended' && !isReported);
    const pinsRest =
      isInterrupted && this.#journal !== undefined && this.attempt.spec.workspace?.mayRunRemotely === true;
    return pinsRest ? { ...commit, request: { ...commit.request, pinsRest } } : commit;
  }

  /** After a commit, only the items that it keeps can still run. */
  addCommit(request: CommitRequest): void {
    this.#journal?.addCommit(request);
    this.#intent?.narrow(request.kept);
  }

  /** Deletes the records that no later attempt needs. */
  close(isCommitted: boolean): Promise<void> | undefined {
    void this.#intent?.close(isCommitted);
    return this.#journal?.close(isCommitted);
  }
}
