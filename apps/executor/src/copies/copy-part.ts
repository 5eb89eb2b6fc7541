import process from 'node:process';
import {
  type Assignment,
  type CopySettings,
  type FileReply,
  type FileRequest,
  type JobSpec,
  fileMessagePaths,
  nameItem,
} from '@das/contracts';
import type { Commit } from '@das/execution';
import type { LaunchedProcess, Launcher } from '@das/sandbox';
import { NodeIncompatibleError, type Pages, type PooledWorker } from '@das/workers';
import { type View, type ViewChange, type ViewSource, createSettingsKey } from '@das/workspace';
import { ViewEndedError } from '@das/workspace/view';
import type { BlockCache } from './block-cache.js';
import type { CopyJob } from './copy-job.js';
import { listItemPaths } from './item-paths.js';
import { PartSource } from './part-source.js';
import { returnChanges } from './return-changes.js';
import { ServiceLine } from './service-line.js';
import { WorkerSource } from './worker-source.js';

export interface CopyPartContext {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  readonly job: CopyJob;
  readonly cache: BlockCache;
  /** Is aborted when the attempt ends without a commit. */
  readonly signal: AbortSignal;
  readonly send: (request: FileRequest) => Promise<FileReply>;
  /** Is called if the part has left files in $TMPDIR. */
  readonly onLeftFiles: () => Promise<void> | undefined;
}

/** Starts a process whose root folder shows `source`. */
export type LaunchInView = (
  source: ViewSource,
  ...start: Parameters<Launcher['launch']>
) => Promise<LaunchedProcess & { readonly view: View }>;

/** A worker outlives the part that has started it. */
const views = new WeakMap<LaunchedProcess, { readonly view: View; readonly source: WorkerSource }>();

/** The items of a part beyond this size (bytes) name no files. */
const itemBytesMax = 16 * 1024 * 1024;

/** Connects one attempt to the files of the submitter, and returns its changes before it commits (ADR 83). */
export class CopyPart {
  readonly #line: ServiceLine;
  readonly source: PartSource;
  #process: LaunchedProcess | undefined;
  #worker: WorkerSource | undefined;
  readonly #items: Uint8Array[] = [];
  #itemBytes = 0;

  readonly #stop = (refusal: Error): void => void this.#line.fail(refusal);

  constructor(private readonly context: CopyPartContext) {
    const { spec, job, cache, send, signal } = context;
    this.#line = new ServiceLine(job, send, () => this.#process?.signal('SIGKILL'));
    this.source = new PartSource(job, this.#line, cache, spec.owner ?? '');
    if (job.refusal !== undefined) this.#stop(job.refusal);
    job.stoppers.add(this.#stop);
    signal.addEventListener('abort', () => job.stoppers.delete(this.#stop));
  }

  /** Set after a refusal, or if the file service is unavailable. The worker was killed then, so other errors are only consequences. */
  get failure(): Error | undefined {
    return this.#line.failure;
  }

  /** Whether the worker waits for a file. Timeouts do not count this time. */
  get isWaiting(): boolean {
    return this.#worker?.isWaiting === true;
  }

  get fetchedBytes(): number {
    return this.source.fetchedBytes;
  }

  /** Returns the variables and the other settings of the submitter. @throws NodeIncompatibleError; StoppedError. */
  async readSettings(): Promise<CopySettings> {
    const { job } = this.context;
    this.#line.check();
    return job.takeTurn('describe', async () => (job.settings ??= await this.#askSettings()));
  }

  /** Returns the launcher with which this part starts a worker if the job has no idle one. */
  createLauncher(launch: LaunchInView): Launcher {
    return {
      launch: async (...start) => {
        this.#line.check();
        const source = (this.#worker = new WorkerSource());
        source.connect(this.source);
        const launched = await launch(source, ...start).catch((error: unknown) => {
          throw this.failure ?? error;
        });
        this.#process = launched;
        views.set(launched, { view: launched.view, source });
        return launched;
      },
    };
  }

  /** Must be called before the worker gets the part. */
  async begin(worker: PooledWorker): Promise<void> {
    const { view, source } = views.get((this.#process = worker.process))!;
    this.#worker = source;
    source.connect(this.source);
    this.#line.check();
    if (worker.loaded) await view.beginPart();
  }

  /** Learns which files the items name. */
  watchItems(pages: Pages): Pages {
    return async () => {
      const page = await pages();
      if (page === undefined || (this.#itemBytes += page.raw.length) > itemBytesMax) return page;
      if (this.#items.push(page.raw) === 1 && this.#areFiles)
        this.source.foresee(this.#listPaths(page.raw).slice(0, fileMessagePaths));
      return page;
    };
  }

  /** Returns the files of the part to the submitter. @throws if the commit must not be sent. */
  async complete(commit: Commit, worker: PooledWorker): Promise<void> {
    this.#line.check();
    this.#checkTrial(commit);
    const { view, source } = views.get(worker.process)!;
    const { changes, hasLeftFiles } = await view.endPart().catch((error: unknown) => {
      // The files of a worker end with it, so only a commit without results is still true.
      if (commit.keepsOutput || !(error instanceof ViewEndedError)) throw error;
      return { changes: [], hasLeftFiles: false };
    });
    source.connect();
    this.#line.check();
    this.#checkNames(changes);
    // A part whose files have arrived must commit, or `gzip {}` would not find its input again.
    this.context.job.stoppers.delete(this.#stop);
    await returnChanges(this.#line, changes);
    if (hasLeftFiles) await this.context.onLeftFiles();
    // The next part may get this worker, and a late error of this one must not kill it.
    this.#process = undefined;
  }

  async #askSettings(): Promise<CopySettings> {
    const key = createSettingsKey();
    return key.open(
      await this.#line.ask({ ask: 'describe', publicKey: key.publicKey, arch: process.arch }, 'describe'),
    );
  }

  /** The copy can be the cause of a failure, so only a node in place may count one. */
  #checkTrial({ request: { fatal, failures } }: Commit): void {
    const [failed] = failures;
    const failure = fatal ?? failed;
    if (failure === undefined || this.context.assignment.copy !== 'trial') return;
    const item = fatal === undefined ? failed?.item : undefined;
    const message = `${item === undefined ? 'the script' : nameItem(item)} failed there: ${failure.message}`;
    throw this.#line.fail(new NodeIncompatibleError('COPY_FAILED', message, '', { item, message: failure.message }));
  }

  /** A file that an item changes without naming it, such as a log or a database, probably belongs to all items. */
  #checkNames(changes: readonly ViewChange[]): void {
    const modified = changes.filter(({ wasRead }) => wasRead).map(({ change }) => change.path);
    if (modified.length === 0 || this.context.spec.command?.once === true) return;
    const named = new Set(this.#items.flatMap((page) => this.#listPaths(page)));
    const path = modified.find((one) => !named.has(one));
    if (path !== undefined) throw this.#line.refuse({ kind: 'shared', path });
  }

  get #areFiles(): boolean {
    const { input } = this.context.spec;
    return input.kind === 'blocks' && input.files === true;
  }

  #listPaths(page: Uint8Array): string[] {
    return listItemPaths(page, this.context.job.settings?.folder ?? '/', this.#areFiles);
  }
}
