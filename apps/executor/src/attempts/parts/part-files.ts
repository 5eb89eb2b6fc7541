import { nameItem } from '@das/contracts';
import { waitUnlessStopped } from '@das/store-client';
import { type PooledWorker, annotateItem } from '@das/workers';
import { type Commit, toCrashOutcome } from '@das/executor-core';
import { type DiscardReason, OutputFilesError, describeDiscarded } from '../../files/collect-files.js';
import type { FileSpool } from '../../files/file-spool.js';
import type { JobLogsService } from '../../output/job-logs.service.js';
import type { Output } from '../../output/output.js';
import { addOrigin, createCommit, toFailedOutcome } from './commit-request.js';
import type { PartContext } from './part-context.js';

export interface FileServices {
  readonly fileSpool: FileSpool;
  readonly logs: JobLogsService;
}

/** Stores the files that the script has written in one part, and reports files that are not returned. */
export class PartFiles {
  readonly #notes: Promise<void>[] = [];

  constructor(
    private readonly services: FileServices,
    private readonly context: PartContext,
    private readonly output: Output,
  ) {}

  /**
   * Adds the list of the files to the output of the part. Returns `commit`, or a commit that reports why the files cannot be returned.
   * `left` is a file that the worker has found outside of the output folder.
   * @throws the errors of {@link FileSpool.collect}, except OutputFilesError.
   */
  async complete(commit: Commit, worker: PooledWorker, left: string | undefined): Promise<Commit> {
    const { command, options } = this.context.spec;
    const { outputFiles = false } = options;
    // The standard error of a command that runs once belongs to the command, and such a job has no option to keep files.
    if (left !== undefined && command?.once !== true) this.#note(left, outputFiles ? 'imported' : 'unrequested');
    const completed = outputFiles && commit.keepsOutput ? await this.#store(commit, worker) : commit;
    // The commit can end the job, and clients read no events after the end.
    await Promise.all(this.#notes);
    return completed;
  }

  async #store(commit: Commit, worker: PooledWorker): Promise<Commit> {
    const { folder, account } = worker.place;
    const source = {
      folder,
      owner: account?.uid,
      codeFolder: worker.codeFolder,
      done: commit.request.done,
      bytesMax: this.context.run.bounds.outputFileBytes,
      onDiscarded: (path: string, reason: DiscardReason) => this.#note(path, reason),
    };
    try {
      const collecting = this.services.fileSpool.collect(this.context.assignment, source, this.context.signal);
      const rows = await waitUnlessStopped(this.context.signal, collecting);
      // The folder is deleted as soon as the worker exits, so the list may be incomplete.
      if (!worker.alive) throw this.#createExitError(worker, commit);
      this.output.addRows(rows);
      return commit;
    } catch (error) {
      if (!(error instanceof OutputFilesError)) throw error;
      // The files are deleted with the worker.
      worker.loaded = false;
      return this.#toFailedCommit(error, commit.request.busyMs);
    }
  }

  /** Only the item that wrote the files fails. All others run again, because one row of output can contain the results of several items. */
  #toFailedCommit({ item, message }: OutputFilesError, busyMs: number): Commit {
    const { context } = this;
    const { from, to, kind } = context.assignment;
    const failure = addOrigin(context, { code: 'ITEM_LIMIT' as const, message, annotations: [annotateItem(item)] });
    const outcome =
      kind === 'map' ? toCrashOutcome({ from, to }, from, item, failure) : toFailedOutcome(context, failure);
    return createCommit(context, outcome, busyMs);
  }

  #createExitError({ exceeded }: PooledWorker, { request }: Commit): OutputFilesError {
    const { kind, from } = this.context.assignment;
    const item = exceeded?.item ?? (request.done.at(-1)?.to ?? from + 1) - 1;
    const reason = exceeded
      ? this.context.run.bounds.words[exceeded.limit].message
      : 'the worker ended before its files were stored';
    return new OutputFilesError(`${kind === 'map' ? nameItem(item) : kind}: ${reason}`, item);
  }

  #note(path: string, reason: DiscardReason): void {
    const noting = this.services.logs.note(this.context.assignment.job, reason, describeDiscarded(path, reason));
    if (noting !== undefined) this.#notes.push(noting);
  }
}
