import {
  type Assignment,
  type RemoteSettings,
  type JobSpec,
  nameItem,
  recordedBytesMax,
  spareReasons,
} from '@das/contracts';
import { type Commit, type FilledRow, type RecordedPart, encodeResults, findQuietCode } from '@das/executor-core';
import { formatBytes, succeeds } from '@das/kernel';
import type { WritePage } from '@das/objects';
import type { LaunchedProcess, Launcher } from '@das/sandbox';
import { NodeIncompatibleError, type Pages, type PooledWorker } from '@das/workers';
import { type SoftwareUser, type Mount, type MountChange, noWrites } from '@das/remote-execution';
import { MountEndedError } from '@das/remote-execution/mount';
import type { RemoteJob } from './remote-job.js';
import { holdChanges, returnChanges } from './return-changes.js';
import { listItemPaths } from './item-paths.js';
import { PartSource } from './part-source.js';
import { recoverResults } from './recorded-results.js';
import { RemoteRefusedError, ServiceLine } from './service-line.js';
import type { WaitMeter } from './wait-meter.js';
import { WorkerSource } from './worker-source.js';

export interface RemotePartContext {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  readonly job: RemoteJob;
  /** Aborts when the attempt is stopped. */
  readonly signal: AbortSignal;
}

/** Starts a process whose root folder shows `source`. */
export type LaunchInMount = (
  source: SoftwareUser,
  ...start: Parameters<Launcher['launch']>
) => Promise<LaunchedProcess & { readonly mount: Mount }>;

/** A worker outlives the part that has started it. */
const mounts = new WeakMap<LaunchedProcess, { readonly mount: Mount; readonly source: WorkerSource }>();

/** The items of a part beyond this size (bytes) name no files. */
const itemBytesMax = 16 * 1024 * 1024;

/** Connects one attempt to the files of the submitter, and returns its changes before it commits (ADR 83). */
export class RemotePart {
  readonly #line: ServiceLine;
  readonly source: PartSource;
  #process: LaunchedProcess | undefined;
  #worker: WorkerSource | undefined;
  readonly #items: Uint8Array[] = [];
  #itemBytes = 0;
  #hasPrefetched = false;
  #hasReturned = false;
  #doubt: string | undefined;
  #mount: Mount | undefined;
  /** Set when the part has ended. */
  #isFinal = false;
  #requests = 0;
  meter: WaitMeter | undefined;
  #fetchedBytes = 0;
  #recovering: Promise<RecordedPart | undefined> | undefined;

  constructor(private readonly context: RemotePartContext) {
    const { assignment, job, signal } = context;
    this.#line = new ServiceLine(job, () => this.#process?.signal('SIGKILL'));
    this.#line.attach(assignment, signal);
    this.source = new PartSource(job, this.#line);
  }

  /** Set after a refusal, or if the file service is unavailable. The worker was killed then, so other errors are only consequences. */
  get failure(): Error | undefined {
    return this.#line.failure;
  }

  /** Whether the worker waits for a file. Timeouts do not count this time. */
  get isWaiting(): boolean {
    return this.#worker?.isWaiting === true;
  }

  /** The parts of a job share their requests, so each byte counts for the part that reports next. */
  get fetchedBytes(): number {
    return (this.#fetchedBytes += this.context.job.extents.takeFetchedBytes());
  }

  get requests(): number {
    return (this.#requests += this.context.job.link.takeRequestCount());
  }

  /** Whether the part has possibly had an effect outside of its mount. */
  get mustStay(): boolean {
    return this.#isFinal || this.#line.hasAskedForReplay || this.#mount?.hasUsedNetwork === true;
  }

  /** Sends a page of large output on the stream. @throws {@link failure}. */
  readonly writePage: WritePage = async (key, page, content) =>
    (await this.#line.ask({ ask: 'page', key, page, content }, 'done', 'refused')).answer === 'done';

  /** Kills the worker. No further request is sent, so the changes of the part cannot return. */
  discard(): void {
    this.#line.fail(new Error(spareReasons.takenBack));
  }

  /** Makes the part fall back at its end, if the job has a local node. `detail` completes "an item …". */
  doubt(detail: string): void {
    this.#doubt = detail;
  }

  /** Returns the variables and the other settings of the submitter. @throws NodeIncompatibleError; StoppedError. */
  async readSettings(): Promise<RemoteSettings> {
    const { job } = this.context;
    return (
      job.settings ?? job.adoptSettings(this.#line.expect(await this.#line.guard(job.describe()), 'describe').settings)
    );
  }

  /** Returns the revision for the worker. The same request brings the files of the first items. @throws like {@link readSettings}. */
  async renew(firstItems?: Promise<Uint8Array | undefined>): Promise<number> {
    const page = firstItems && (await this.#line.guard(firstItems.catch(() => undefined)));
    this.#hasPrefetched = page !== undefined;
    const { revision, mustRecover } = await this.source.begin(page && this.#listPaths(page));
    if (!mustRecover) this.#recovering = Promise.resolve(undefined);
    return revision;
  }

  /** Returns the launcher with which this part starts a worker if the job has no idle one. */
  createLauncher(launch: LaunchInMount): Launcher {
    return {
      launch: async (...start) => {
        this.#line.check();
        const source = (this.#worker = new WorkerSource());
        source.connect(this.source, this.meter);
        const launched = await launch(source, ...start).catch((error: unknown) => {
          throw this.failure ?? error;
        });
        this.#process = launched;
        mounts.set(launched, { mount: launched.mount, source });
        return launched;
      },
    };
  }

  /** Must be called before the worker gets the part. */
  async begin(worker: PooledWorker): Promise<void> {
    const { mount, source } = mounts.get((this.#process = worker.process))!;
    this.#worker = source;
    this.#mount = mount;
    source.connect(this.source, this.meter);
    this.#line.check();
    if (worker.loaded) await mount.beginPart();
  }

  /** Begins to fetch the files that the first page of items names. Further calls do nothing. */
  #prefetch(page: Uint8Array): void {
    if (!this.#hasPrefetched) this.source.prefetch(this.#listPaths(page));
    this.#hasPrefetched = true;
  }

  /** Learns which files the items name. */
  watchItems(pages: Pages): Pages {
    return async () => {
      const page = await pages();
      if (page === undefined || (this.#itemBytes += page.raw.length) > itemBytesMax) return page;
      this.#items.push(page.raw);
      this.#prefetch(page.raw);
      return page;
    };
  }

  /** Returns the results of an earlier attempt whose changes have reached the submitter. @throws the errors of {@link recoverResults}. */
  recover(): Promise<RecordedPart | undefined> {
    return (this.#recovering ??= recoverResults(this.#line));
  }

  /** Must be called when the store has replied to the commit of this attempt. */
  close(isCommitted: boolean): void {
    const { generation, part, attempt } = this.context.assignment;
    this.#line.close();
    if (isCommitted && this.#hasReturned) this.context.job.committed.push({ generation, part, attempt });
  }

  /** Lets the file service explain a refused path. Must be called before the attempt ends, because the job can end with it. Never rejects. */
  async requestHint(): Promise<void> {
    const { failure } = this.#line;
    const { job, assignment, signal } = this.context;
    if (!(failure instanceof RemoteRefusedError) || failure.topic.kind !== 'access') return;
    const { kind, path = '/' } = failure.refusal;
    // The refusal has closed the line of the part.
    const line = new ServiceLine(job, () => undefined);
    line.attach(assignment, signal);
    await succeeds(line.ask({ ask: 'explain', kind: kind === 'write' ? kind : 'read', path }, 'done'));
    line.close();
  }

  /**
   * Returns the files of the part to the submitter. `readRows` returns all its output, or undefined if that was too much to keep.
   * `onDetached` is called if the worker may begin another part while the files travel.
   * @throws if the commit must not be sent.
   */
  async complete(
    commit: Commit,
    worker: PooledWorker,
    readRows: () => Promise<readonly FilledRow[] | undefined>,
    onDetached?: () => void,
  ): Promise<void> {
    this.#line.check();
    this.#checkTrial(commit);
    const { mount, source } = mounts.get(worker.process)!;
    const { changes, locked } = await mount.endPart().catch((error: unknown) => {
      // The files of a worker end with it, so only a commit without results is still true.
      if (commit.keepsOutput || !(error instanceof MountEndedError)) throw error;
      return noWrites;
    });
    await this.#checkLimits(worker);
    source.connect();
    this.#line.check();
    this.#checkLocks(locked);
    if (changes.length > 0) await this.#return(changes, this.#encode(commit, await readRows()), onDetached);
    this.#isFinal = true;
    this.#hasReturned = changes.length > 0;
    // The next part may get this worker, and a late error of this one must not kill it.
    this.#process = undefined;
  }

  async #return(changes: readonly MountChange[], results: Buffer, onDetached: (() => void) | undefined): Promise<void> {
    const held = onDetached && (await holdChanges(changes));
    // A worker that a failure has killed must not get another part.
    if (held !== undefined && this.failure === undefined) {
      this.#process = undefined;
      onDetached?.();
    }
    const returning = returnChanges(this.#line, held?.changes ?? changes, results).finally(held?.close);
    await (this.meter?.measure(returning) ?? returning);
  }

  #encode(commit: Commit, rows: readonly FilledRow[] | undefined): Buffer {
    const results = rows && encodeResults(commit, rows);
    if (results !== undefined && results.length <= recordedBytesMax) return results;
    const detail = `changes files, and its part has more than ${formatBytes(recordedBytesMax)} of results`;
    throw this.#line.refuse({ kind: 'unsupported', detail });
  }

  /** Remote execution can be the cause of a failure, so only a local node may count one. It has done so for the codes of the assignment. */
  #checkTrial({ request: { fatal, failures } }: Commit): void {
    const { copy, confirmedCodes = [] } = this.context.assignment;
    const failed = failures.find((one) => !confirmedCodes.includes(findQuietCode(one) ?? 0));
    const failure = fatal ?? failed;
    if (failure === undefined || copy !== 'trial') return;
    const [item, exitCode] = fatal === undefined ? [failed?.item, findQuietCode(failed)] : [];
    const message = `${item === undefined ? 'the script' : nameItem(item)} failed there: ${failure.message}`;
    throw this.#line.fail(
      new NodeIncompatibleError('COPY_FAILED', message, '', { item, exitCode, message: failure.message }),
    );
  }

  /** A pipeline can succeed although a limit of the node has stopped one of its programs. */
  async #checkLimits(worker: PooledWorker): Promise<void> {
    if (this.context.assignment.copy !== 'trial') return;
    const { memory, processes } = await worker.readLimitHits();
    const detail = memory || processes ? `reaches the limit of ${memory ? 'memory' : 'processes'} there` : this.#doubt;
    if (detail !== undefined) throw this.#line.refuse({ kind: 'unsupported', detail });
  }

  /** Other machines do not see a lock. So only the file of an item may be locked, because no other item uses it. */
  #checkLocks(locked: readonly string[]): void {
    if (locked.length === 0) return;
    const named = new Set(this.#items.flatMap((page) => this.#listPaths(page)));
    const path = locked.find((one) => !named.has(one));
    if (path !== undefined) throw this.#line.refuse({ kind: 'shared', path });
  }

  #listPaths(page: Uint8Array): string[] {
    return listItemPaths(page, this.context.job.settings?.folder ?? '/', this.context.spec.input);
  }
}
