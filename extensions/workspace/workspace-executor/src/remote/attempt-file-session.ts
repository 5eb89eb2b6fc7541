import {
  type Assignment,
  type AttemptRef,
  type FallbackReason,
  type FallbackTopic,
  annotateOption,
} from '@das/contracts';
import { type RemoteSettings, type FileReply, type FileRequest, fileMessagePaths } from '@das/contracts/file-protocol';
import type { Cancel } from '@das/kernel';
import { StoppedError, RefusedError } from '@das/store-client';
import { NodeIncompatibleError } from '@das/workers';
import { FallbackError, explainFallback } from '@das/path-rules';
import { measureClockOffset } from '../core/clock-offset.js';
import type { RemoteJob } from './remote-job.js';
import { createInvalidError, AccessPendingError } from './file-link.js';
import type { PrefetchPaths } from './prefetch/prefetcher.js';

type Reply<Answer> = Extract<FileReply, { readonly answer: Answer }>;

/** A remote node cannot run a part exactly, so the part falls back. */
export class PartFallbackError extends NodeIncompatibleError {
  override readonly topic: FallbackTopic;

  constructor(
    readonly fallback: FallbackReason,
    readonly settings: RemoteSettings,
  ) {
    const { message, hint, topic } = explainFallback(fallback, settings);
    super('REMOTE_REFUSED', message, hint);
    this.topic = topic;
  }
}

/** The share of one attempt in the stream of its job. After its first fallback or error, the attempt must not commit. */
export class AttemptFileSession {
  /** The reason why the attempt is returned to the leader. */
  failure: Error | undefined;
  /** From then on, the changes of the part can appear at any time. */
  hasAskedForReplay = false;
  isJobEnding = false;
  /** The revision with which the part has begun. */
  revision: number | undefined;
  readonly #waiting = new Set<(error: Error) => void>();
  #attempt: AttemptRef | undefined;
  #detach: Cancel | undefined;
  #isClosed = false;

  constructor(
    private readonly job: RemoteJob,
    private readonly onFailure: () => void,
    /** Adds what only the part knows to a fallback. */
    private readonly interpret = (fallback: FallbackReason) => fallback,
  ) {}

  get isOpen(): boolean {
    return !this.#isClosed;
  }

  /** Sends the requests in the name of an attempt, until `signal` aborts. A session without an attempt can only read, and only while another one has. */
  attach({ job, generation, part, attempt, remoteUse }: Assignment, signal: AbortSignal): void {
    this.#attempt = { job, generation, part, attempt };
    this.#detach = this.job.link.attach({
      attempt: this.#attempt,
      isFinal: remoteUse === 'final',
      isJobEnding: () => this.isJobEnding,
      onDropped: (error) => void this.fail(error),
    });
    if (signal.aborted) this.close();
    else signal.addEventListener('abort', () => this.close(), { once: true });
  }

  /** Rejects each open wait, and detaches the attempt. */
  close(): void {
    this.#isClosed = true;
    for (const reject of this.#waiting) reject(this.failure ?? new StoppedError());
    this.#waiting.clear();
    this.#detach?.();
  }

  /** Waits for work that the parts of a job can share. @throws {@link failure}, which an error of the work sets. */
  guard<T>(work: Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      work
        .then(resolve, reject)
        .finally(() => this.#waiting.delete(reject))
        .catch(() => undefined);
      if (this.#isClosed) reject(new StoppedError());
      else this.#waiting.add(reject);
    }).catch((error: Error) => {
      throw error instanceof FallbackError ? this.fallBack(error.fallback) : this.fail(error);
    });
  }

  /** Returns a reply of an expected kind. @throws {@link failure}, which any other reply sets. */
  async ask<Answer extends FileReply['answer']>(request: FileRequest, ...expected: Answer[]): Promise<Reply<Answer>> {
    if (this.#isClosed) throw this.fail(new StoppedError());
    this.hasAskedForReplay ||= request.ask === 'end';
    return this.expect(await this.guard(this.job.link.ask(request, this.#attempt)), ...expected);
  }

  /** Sends the first request of a part. `clockOffsetMs`: how far the submitter's clock is ahead. @throws like {@link ask}. */
  async begin(questions: PrefetchPaths): Promise<Reply<'begin'> & { readonly clockOffsetMs: number }> {
    const { job } = this;
    const changing = [...job.changing].slice(0, fileMessagePaths);
    const committed = job.committed.splice(0, fileMessagePaths);
    const asked = job.clock.now();
    const begun = await this.ask({ ask: 'begin', changing, committed, ...questions }, 'begin');
    const clockOffsetMs = measureClockOffset(asked, begun.now, job.clock.now());
    for (const path of changing) job.changing.delete(path);
    job.adoptRevision(begun.revision);
    if (begun.isPending) throw this.fail(new AccessPendingError());
    this.revision = begun.revision;
    job.hasBegun = true;
    return { ...begun, clockOffsetMs };
  }

  /** Returns the reply if it has an expected kind. @throws {@link failure}, which any other reply sets. */
  expect<Answer extends FileReply['answer']>(reply: FileReply, ...expected: Answer[]): Reply<Answer> {
    if (expected.some((answer) => answer === reply.answer)) return reply as Reply<Answer>;
    if (reply.answer === 'stale') throw this.fail(new RefusedError('staleAttempt'));
    if (reply.answer === 'fenced') throw this.fail(new Error('another attempt has taken the part over'));
    throw reply.answer === 'refused' ? this.fallBack(reply.refusal) : this.rejectReply();
  }

  /** Stops the attempt, so that its part falls back. Returns {@link failure}. */
  fallBack(fallback: FallbackReason): Error {
    const { settings } = this.job;
    if (settings !== undefined && fallback.kind !== 'undecided')
      return this.fail(new PartFallbackError(this.interpret(fallback), settings));
    // The reason concerns the node and not an item.
    const { message, hint } = explainFallback(fallback, settings);
    const annotations = fallback.kind === 'untrusted' ? [annotateOption('sandbox')] : undefined;
    return this.fail(new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', message, hint).annotate(annotations));
  }

  /** Stops the attempt because a reply does not fit its request. Returns {@link failure}. */
  rejectReply(): Error {
    return this.fail(createInvalidError());
  }

  /** Stops the attempt. Returns the first reason. */
  fail(error: Error): Error {
    this.failure ??= error;
    this.onFailure();
    this.close();
    return this.failure;
  }

  check(): void {
    if (this.failure !== undefined) throw this.failure;
  }
}
