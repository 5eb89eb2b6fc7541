import {
  type Assignment,
  type FallbackReason,
  type JobSpec,
  benignEndReasons,
  mayRunAgain,
  nameItem,
} from '@das/contracts';
import { type RemoteSettings, recordedBytesMax } from '@das/contracts/file-protocol';
import { type Commit, type FilledRow, type RecordedPart, findQuietCode } from '@das/executor-core';
import { encodeResults } from '@das/local-workspaces';
import { formatBytes } from '@das/kernel';
import type { WritePage } from '@das/objects';
import type { LaunchedProcess } from '@das/sandbox';
import { NodeIncompatibleError, type Pages, type PooledWorker } from '@das/workers';
import { type MountChange, WorkerFilesLostError } from '@das/mount';
import type { RemoteJob } from './remote-job.js';
import { holdChanges, returnChanges } from './return-changes.js';
import { recoverResults } from './recorded-results.js';
import { PartFallbackError, AttemptFileSession } from './attempt-file-session.js';
import { AccessPendingError } from './file-link.js';
import { PartEffects } from './part-effects.js';
import type { WaitMeter } from './wait-meter.js';

export interface RemotePartContext {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  readonly job: RemoteJob;
  /** Aborts when the attempt is stopped. */
  readonly signal: AbortSignal;
}

/** A node leaves a job after this number of failures in a row that no local node could confirm. */
const failuresInRowMax = 3;

const createNodeRefusal = (message: string): Error => new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', message, '');

/** Connects one attempt to the files of the submitter, and returns its changes before it commits (ADR 27). */
export abstract class RemotePart {
  readonly effects: PartEffects;
  protected readonly session: AttemptFileSession;
  /** The worker that a failure of the session kills. */
  protected process: LaunchedProcess | undefined;
  #hasReturned = false;
  #fallbackReason: FallbackReason | undefined;
  /** Set when the part has ended. */
  #isFinal = false;
  /** Set when the items have ended. A cause that appears later can concern any of them. */
  #isCompleting = false;
  #requests = 0;
  meter: WaitMeter | undefined;
  #fetchedBytes = 0;
  #recovering: Promise<RecordedPart | undefined> | undefined;

  constructor(protected readonly context: RemotePartContext) {
    const { spec, assignment, job, signal } = context;
    this.effects = new PartEffects(assignment, job);
    if (spec.options.write?.length) this.effects.addEffect();
    this.session = new AttemptFileSession(job, () => this.process?.signal('SIGKILL'), this.interpret?.bind(this));
    this.session.attach(assignment, signal);
  }

  /** Set after a fallback, or if the file service is unavailable. The worker was killed then, so other errors are only consequences. */
  get failure(): Error | undefined {
    return this.session.failure;
  }

  /** Whether the worker waits for a file. Timeouts do not count this time. */
  get isWaiting(): boolean {
    return false;
  }

  /** The parts of a job share their requests, so each byte counts for the part that reports next. */
  get fetchedBytes(): number {
    return (this.#fetchedBytes += this.context.job.extents.takeFetchedBytes());
  }

  get requests(): number {
    return (this.#requests += this.context.job.link.takeRequestCount());
  }

  /** Whether it is too late to discard the part, because its changes can appear at any time. */
  get mustStay(): boolean {
    return this.#isFinal || this.session.hasAskedForReplay;
  }

  /** Whether the items have possibly changed more than the files that return. */
  get mayHaveEffects(): boolean {
    return this.effects.effectsFrom !== undefined;
  }

  /** The end of the items whose results stay valid after {@link failure}. */
  get intactUpTo(): number {
    return this.#isCompleting ? this.context.assignment.from : this.effects.intactUpTo;
  }

  /** Whether a local node can run the part again, to find out if this machine has spoiled its result. */
  get mayFallBack(): boolean {
    return this.context.assignment.remoteUse === 'trial' && mayRunAgain({ mayHaveEffects: this.mayHaveEffects });
  }

  /** Lets the further parts of the job on this node fall back before they begin. */
  leaveJob(cause: Error): void {
    this.context.job.refusal ??= cause;
  }

  /** Sends a page of large output on the stream. @throws {@link failure}. */
  readonly writePage: WritePage = async (key, page, content) =>
    (await this.session.ask({ ask: 'page', key, page, content }, 'done', 'refused')).answer === 'done';

  /** Kills the worker. No further request is sent, so the changes of the part cannot return. */
  discard(): void {
    this.session.fail(new Error(benignEndReasons.takenBack));
  }

  /** Must be called when the end of the job waits for this part. */
  limitWait(): void {
    this.session.isJobEnding = true;
  }

  /** Makes the part fall back at its end, if the job has a local node. */
  requestFallback(fallback: FallbackReason): void {
    this.#fallbackReason = fallback;
  }

  /** Returns the variables and the other settings of the submitter. @throws NodeIncompatibleError; StoppedError. */
  async readSettings(): Promise<RemoteSettings> {
    const { job, assignment } = this.context;
    if (job.refusal !== undefined && assignment.remoteUse === 'trial') throw job.refusal;
    return (
      job.settings ??
      job.adoptSettings(this.session.expect(await this.session.guard(job.describe()), 'describe').settings)
    );
  }

  /** Must be called before the worker gets the part. `items` are the JSON texts of its items. */
  abstract begin(worker: PooledWorker, items: AsyncIterable<string>): Promise<void>;

  /** Sees the items on their way to the worker. */
  watchItems?(pages: Pages): Pages;

  /** Sees what the items write to standard error. */
  watchStderr?(lines: string): void;

  /** Returns the results of an earlier attempt whose changes have reached the submitter. @throws the errors of {@link recoverResults}. */
  recover(): Promise<RecordedPart | undefined> {
    return (this.#recovering ??= recoverResults(this.session));
  }

  /** Must be called when the store has replied to the commit of this attempt. */
  close(isCommitted: boolean): void {
    const { generation, part, attempt } = this.context.assignment;
    this.session.close();
    if (isCommitted && this.#hasReturned) this.context.job.committed.push({ generation, part, attempt });
  }

  /**
   * Lets the file service explain a refused path. Must be called before the attempt ends, because the job can end with it. Returns the error
   * that replaces the fallback if the submitter is asked about the path. Never rejects.
   */
  async requestHint(): Promise<AccessPendingError | undefined> {
    const { failure, revision } = this.session;
    const { job, assignment, signal } = this.context;
    if (!(failure instanceof PartFallbackError) || failure.topic.kind !== 'access') return undefined;
    const { kind, path = '/' } = failure.fallback;
    // The fallback has closed the session of the part.
    const session = new AttemptFileSession(job, () => undefined);
    session.attach(assignment, signal);
    const request = { ask: 'explain', kind: kind === 'write' ? kind : 'read', path, revision } as const;
    const reply = await session.ask(request, 'done').catch(() => undefined);
    session.close();
    return reply?.isPending ? new AccessPendingError() : undefined;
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
    this.session.check();
    this.#isCompleting = worker.alive;
    this.checkResults(commit, worker);
    const changes = await this.listChanges(worker).catch((error: unknown) => {
      // The files of a worker end with it, so only the results of items without files are still true.
      if (this.#needsFiles(commit) || !(error instanceof WorkerFilesLostError)) throw error;
      return [];
    });
    await this.#checkLimits(commit, worker);
    this.session.check();
    if (changes.length > 0) await this.#return(changes, this.#encode(commit, await readRows()), onDetached);
    this.#countFailures(commit);
    this.#isFinal = true;
    this.#hasReturned = changes.length > 0;
    // The next part may get this worker, and a late error of this one must not kill it.
    this.process = undefined;
  }

  /** A machine that cannot reach a service fails its items quickly, and so would get most of the job. */
  #countFailures({ request: { done, failures } }: Commit): void {
    const { job } = this.context;
    if (!this.mayHaveEffects) return;
    job.failuresInRow = done.length > 0 ? 0 : job.failuresInRow + failures.length;
    if (job.failuresInRow >= failuresInRowMax)
      this.leaveJob(
        createNodeRefusal(`${job.failuresInRow} items in a row have failed there, and could not run again`),
      );
  }

  #needsFiles({ request }: Commit): boolean {
    return request.done.some(({ to }) => to > this.intactUpTo);
  }

  /** Returns the log of the part. @throws WorkerFilesLostError if the worker has exited; {@link failure}. */
  protected abstract listChanges(worker: PooledWorker): Promise<readonly MountChange[]>;

  /** Adds what only the part knows to a fallback. */
  protected interpret?(fallback: FallbackReason): FallbackReason;

  /** Must be called if the file service knows no earlier attempt of the part. */
  protected skipRecovery(): void {
    this.#recovering = Promise.resolve(undefined);
  }

  async #return(changes: readonly MountChange[], results: Buffer, onDetached: (() => void) | undefined): Promise<void> {
    const held = onDetached && (await holdChanges(changes));
    // A worker that a failure has killed must not get another part.
    if (held !== undefined && this.failure === undefined) {
      this.process = undefined;
      onDetached?.();
    }
    const returning = returnChanges(this.session, held?.changes ?? changes, results).finally(held?.close);
    await (this.meter?.measure(returning) ?? returning);
  }

  #encode(commit: Commit, rows: readonly FilledRow[] | undefined): Buffer {
    const results = rows && encodeResults(commit, rows);
    if (results !== undefined && results.length <= recordedBytesMax) return results;
    const detail = `changes files, and its part has more than ${formatBytes(recordedBytesMax)} of results`;
    throw this.session.fallBack({ kind: 'unsupported', detail });
  }

  /** Remote execution can be the cause of a failure, so a local node confirms it if it may. It has done so for the codes of the assignment. */
  protected checkResults({ request: { fatal, failures } }: Commit, _worker: PooledWorker): void {
    const { confirmedCodes = [] } = this.context.assignment;
    // A fallback would start an aborted item again.
    const failed = failures.find(
      (one) => one.code !== 'ITEM_ABORTED' && !confirmedCodes.includes(findQuietCode(one) ?? 0),
    );
    const failure = fatal ?? failed;
    if (failure === undefined || !this.mayFallBack) return;
    const [item, exitCode] = fatal === undefined ? [failed?.item, findQuietCode(failed)] : [];
    const message = `${item === undefined ? 'the script' : nameItem(item)} failed there: ${failure.message}`;
    throw this.session.fail(
      new NodeIncompatibleError('REMOTE_FAILED', message, '', { item, exitCode, message: failure.message }),
    );
  }

  /** A pipeline can succeed although a limit of the node has stopped one of its programs. */
  async #checkLimits({ request }: Commit, worker: PooledWorker): Promise<void> {
    if (this.context.assignment.remoteUse !== 'trial') return;
    const { memory, processes } = await worker.readLimitHits();
    const detail = `reaches the limit of ${memory ? 'memory' : 'processes'} there`;
    if (memory || processes) {
      if (this.mayFallBack || request.failures.length === 0)
        throw this.session.fallBack({ kind: 'unsupported', detail });
      this.leaveJob(createNodeRefusal(`an item ${detail}`));
    }
    if (this.#fallbackReason !== undefined) throw this.session.fallBack(this.#fallbackReason);
  }
}
