import { type Failure, limits } from '@das/contracts';
import { waitUnlessStopped } from '@das/store-client';
import { type PooledWorker, annotateItem } from '@das/workers';
import { type Commit, excludeItems, toCrashOutcome } from '@das/executor-core';
import { type DiscardReason, OutputFilesError, describeDiscarded } from '../../files/collect-files.js';
import type { FileSpool } from '../../files/file-spool.js';
import type { JobLogsService } from '../../output/job-logs.service.js';
import { addOrigin, createCommit, toFailedOutcome } from './commit-request.js';
import { blame, toLostRun } from './crash-outcomes.js';
import type { PartContext } from './part-context.js';
import type { PartSink } from './part-sink.js';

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
    private readonly sink: PartSink,
  ) {}

  /**
   * Adds the list of the files to the output of the part. Returns `commit`, or a commit that reports why the files cannot be returned.
   * `left` is a file that the worker has found outside of the output folder. The caller must keep the folder of a worker that exits.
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
      this.sink.output.addRows(await waitUnlessStopped(this.context.signal, collecting));
      return commit;
    } catch (error) {
      if (!(error instanceof OutputFilesError)) throw error;
      // The files are deleted with the worker.
      worker.loaded = false;
      const failed = this.#toFailedCommit(commit, error, worker);
      return failed.keepsOutput ? this.#store(failed, worker) : failed;
    }
  }

  /** The item that wrote the files fails. The others lose their results too if they share rows of output with it. */
  #toFailedCommit({ request }: Commit, { item, message }: OutputFilesError, worker: PooledWorker): Commit {
    const { context, sink } = this;
    const { done, failures, unfinished, kept, busyMs } = request;
    const failure: Failure = { code: 'ITEM_LIMIT', message, annotations: [annotateItem(item)] };
    if (context.assignment.kind !== 'map') return createCommit(context, toFailedOutcome(context, failure), busyMs);
    if (sink.separatesItems && failures.length < limits.failuresPerCommitMax) {
      const more = [...failures, { ...addOrigin(context, failure), item }].sort((a, b) => a.item - b.item);
      const others = done.flatMap((range) => excludeItems(range, [item]));
      return createCommit(context, { done: others, failures: more, unfinished, kept }, busyMs);
    }
    const run = toLostRun(context, kept?.to ?? worker.runtime.readBegunEnd());
    return createCommit(
      context,
      toCrashOutcome(
        run,
        blame(context, item, () => failure),
      ),
      busyMs,
    );
  }

  #note(path: string, reason: DiscardReason): void {
    const noting = this.services.logs.note(this.context.assignment.job, reason, describeDiscarded(path, reason));
    if (noting !== undefined) this.#notes.push(noting);
  }
}
