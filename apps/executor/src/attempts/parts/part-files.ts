import { type Assignment, type JobSpec, nameItem } from '@das/contracts';
import { waitUnlessStopped } from '@das/store-client';
import type { EffectiveLimits, PooledWorker } from '@das/workers';
import type { Commit } from '@das/executor-core';
import { type DiscardReason, OutputFilesError, describeDiscarded } from '../../files/collect-files.js';
import type { FileSpool } from '../../files/file-spool.js';
import type { JobLogsService } from '../../output/job-logs.service.js';
import type { PartSink } from './part-sink.js';

export interface FileServices {
  readonly fileSpool: FileSpool;
  readonly logs: JobLogsService;
}

/** Stores the files that the script has written in one part, and reports files that are not returned. */
export class PartFiles {
  readonly #notes: Promise<void>[] = [];

  constructor(
    private readonly context: FileServices,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
    private readonly part: PartSink,
    private readonly bounds: EffectiveLimits,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Adds the list of the files to the output of the part. Returns `commit`, or a commit that reports why the files cannot be returned.
   * `left` is a file that the worker has found outside of the output folder.
   * @throws the errors of {@link FileSpool.collect}, except OutputFilesError.
   */
  async complete(commit: Commit, worker: PooledWorker, left: string | undefined): Promise<Commit> {
    const { command, options } = this.spec;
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
      bytesMax: this.bounds.outputFileBytes,
      onDiscarded: (path: string, reason: DiscardReason) => this.#note(path, reason),
    };
    try {
      const collecting = this.context.fileSpool.collect(this.assignment, source, this.signal);
      const rows = await waitUnlessStopped(this.signal, collecting);
      // The folder is deleted as soon as the worker exits, so the list may be incomplete.
      if (!worker.alive) throw this.#createExitError(worker, commit);
      this.part.output.addRows(rows);
      return commit;
    } catch (error) {
      if (!(error instanceof OutputFilesError)) throw error;
      // The files are deleted with the worker.
      worker.loaded = false;
      return this.part.toFilesCommit(error, commit.request.busyMs);
    }
  }

  #createExitError({ exceeded }: PooledWorker, { request }: Commit): OutputFilesError {
    const { kind, from } = this.assignment;
    const item = exceeded?.item ?? (request.done.at(-1)?.to ?? from + 1) - 1;
    const reason = exceeded
      ? this.bounds.words[exceeded.limit].message
      : 'the worker ended before its files were stored';
    return new OutputFilesError(`${kind === 'map' ? nameItem(item) : kind}: ${reason}`, item);
  }

  #note(path: string, reason: DiscardReason): void {
    const noting = this.context.logs.note(this.assignment.job, reason, describeDiscarded(path, reason));
    if (noting !== undefined) this.#notes.push(noting);
  }
}
