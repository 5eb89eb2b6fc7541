import type { Duplex } from 'node:stream';
import { type AttemptRef, rendezvousLimits } from '@das/contracts';
import type { FileReply, FileRequest } from '@das/contracts/file-protocol';
import type { Cancel, Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { StoppedError, RefusedError } from '@das/store-client';
import { NodeIncompatibleError } from '@das/workers';
import { FrameSocket, heartbeatMs } from '@das/file-service';
import type { LinkMeter } from '../core/link-meter.js';
import { OpenRequests } from './open-requests.js';
import type { RendezvousDialer } from './dialer.js';

/** Time without a stream after which the node returns its parts (ms). */
const serviceWaitMs = 60_000;
/** The same time for a part that no local node can take (ms). Its return would discard its work, and would help only other jobs. */
const finalWaitMs = 5 * 60_000;
/**
 * The same time for a part whose job is ending (ms). A killed client never returns, and a retry must wait for that end. The submitter has
 * recorded the results of each part whose changes it has begun, so the retry repeats no change.
 */
const endingWaitMs = 5_000;
/** The pause between two tries grows with the time without a stream, within these limits (ms). */
const pauseMs = { least: 50, most: 1_000 };
/** A stream without a byte for this time is broken (ms). */
const silenceMs = 3 * heartbeatMs;
const extendEveryMs = rendezvousLimits.leaseMs / 4;

/** An attempt that uses the link. */
export interface LinkUser {
  readonly attempt: AttemptRef;
  /** No local node can take its part. */
  readonly isFinal: boolean;
  /** Returns whether the end of the job waits for the attempt. */
  readonly isJobEnding: () => boolean;
  /** The attempt gets no stream, because it is not live, or because its job ends without a file service. */
  readonly onDropped: (error: Error) => void;
}

/** The stream of one job to its file service (ADR 27). It opens for the first request, and again after each break. */
export class FileLink {
  readonly #requests: OpenRequests;
  readonly #users = new Set<LinkUser>();
  #stream: FrameSocket | undefined;
  #requestCount = 0;
  #isDialing = false;
  #isClosed = false;

  constructor(
    private readonly dialer: Pick<RendezvousDialer, 'dial' | 'extend' | 'close' | 'isCutOff' | 'hasReachedService'>,
    private readonly clock: Clock,
  ) {
    this.#requests = new OpenRequests(clock);
  }

  get meter(): LinkMeter {
    return this.#requests.meter;
  }

  /** Whether no attempt uses the link. */
  get isIdle(): boolean {
    return this.#users.size === 0;
  }

  /** Returns the number of requests since the last call. */
  takeRequestCount(): number {
    const count = this.#requestCount;
    this.#requestCount = 0;
    return count;
  }

  /** Only a node with a live attempt gets a stream. Returns a function that detaches the attempt and drops its requests. */
  attach(user: LinkUser): Cancel {
    this.#users.add(user);
    this.#dialIfNeeded();
    return () => {
      if (this.#users.delete(user)) this.#requests.reject(new StoppedError(), user.attempt);
    };
  }

  /**
   * Returns the reply of the file service. Only a request that returns or recovers a part needs `attempt`.
   * @throws NodeIncompatibleError FILES_UNAVAILABLE if the service stays away, or WORKSPACE_UNAVAILABLE after an invalid frame;
   * StoppedError if the attempt or the job has ended; RangeError if the request is too large.
   */
  ask(request: FileRequest, attempt?: AttemptRef): Promise<FileReply> {
    if (this.#isClosed) return Promise.reject(new StoppedError());
    const stream = this.#stream;
    this.#requestCount += 1;
    const replied = this.#requests.add(request, attempt, stream && ((message) => stream.send(message)));
    this.#dialIfNeeded();
    return replied;
  }

  close(): void {
    this.#isClosed = true;
    this.#requests.reject(new StoppedError());
    this.#stream?.close();
    this.dialer.close();
  }

  get #needsStream(): boolean {
    return this.#stream === undefined && !this.#requests.isEmpty && this.#users.size > 0;
  }

  #dialIfNeeded(): void {
    if (!this.#isDialing && this.#needsStream) void this.#dial();
  }

  async #dial(): Promise<void> {
    this.#isDialing = true;
    for (let since = this.clock.monotonic(), problem: string | undefined; this.#needsStream;) {
      const user = [...this.#users].at(-1)!;
      const dialed = await this.dialer.dial(user.attempt);
      if (dialed.outcome === 'opened') this.#adopt(dialed.socket, dialed.session);
      else if (dialed.outcome === 'refused') this.#requests.resolveAll({ answer: 'refused', refusal: dialed.refusal });
      else if (dialed.outcome === 'staleAttempt') this.#drop(user, new RefusedError('staleAttempt'));
      else if (dialed.outcome === 'failed') problem = dialed.problem;
      // A node that is cut off could get no other work.
      if (this.dialer.isCutOff) since = this.clock.monotonic();
      const waitedMs = this.clock.monotonic() - since;
      if (this.#needsStream && waitedMs >= endingWaitMs) this.#dropEnding();
      if (this.#needsStream) await this.#pauseOrFail(user, waitedMs, problem);
    }
    this.#isDialing = false;
  }

  async #pauseOrFail({ attempt, isFinal }: LinkUser, waitedMs: number, problem: string | undefined): Promise<void> {
    const waitMs = isFinal && this.dialer.hasReachedService ? finalWaitMs : serviceWaitMs;
    if (waitedMs < waitMs) return sleep(this.clock, Math.min(pauseMs.most, Math.max(pauseMs.least, waitedMs / 8)));
    this.dialer.hasReachedService = false;
    const silence = `the machine of the submitter has not answered for ${waitMs / 1_000} s`;
    const [message, hint] =
      problem === undefined
        ? [silence, `on that machine, run: das job resume ${attempt.job}`]
        : [`${silence}: ${problem}`, 'let both machines reach the port of the API; a proxy must pass on HTTP upgrades'];
    this.#requests.reject(new NodeIncompatibleError('FILES_UNAVAILABLE', message, hint));
  }

  #adopt(socket: Duplex, session: Promise<Duplex | undefined> | undefined): void {
    if (this.#isClosed) return void socket.destroy();
    const timers = [
      this.clock.callEvery(
        heartbeatMs,
        () => this.clock.monotonic() - stream.lastReceivedAt >= silenceMs && stream.close(),
      ),
      this.clock.callEvery(extendEveryMs, () => void this.#extendLease()),
    ];
    const onClose = (violation: string | undefined): void => {
      for (const cancel of timers) cancel();
      this.#stream = undefined;
      if (violation === undefined) return this.#dialIfNeeded();
      this.#requests.reject(createInvalidError(`the stream to the file service is invalid: ${violation}`));
    };
    const stream = new FrameSocket(socket, this.clock, { onClose, onFrame: (...all) => this.#requests.accept(...all) });
    this.#stream = stream;
    void session?.then((opened) => opened && stream.moveTo(opened));
    this.#requests.sendAll((message) => stream.send(message));
  }

  /** An attempt that commits is stale for a moment before it ends, so its requests decide about it, and not this one. */
  async #extendLease(): Promise<void> {
    for (const { attempt } of [...this.#users].toReversed())
      if ((await this.dialer.extend(attempt)).outcome !== 'staleAttempt') return;
  }

  #dropEnding(): void {
    for (const user of this.#users) if (user.isJobEnding()) this.#drop(user, new StoppedError());
  }

  #drop(user: LinkUser, error: Error): void {
    if (this.#users.delete(user)) user.onDropped(error);
    this.#requests.reject(error, user.attempt);
  }
}

/** Creates the error for a message of the file service that makes no sense. */
export const createInvalidError = (message = 'the file service has sent an invalid reply'): Error =>
  new NodeIncompatibleError('WORKSPACE_UNAVAILABLE', message, 'Install one version of das on both machines');

/** The node pauses, and its part can run anywhere, because the submitter decides about a path (ADR 29). */
export class AccessPendingError extends NodeIncompatibleError {
  constructor() {
    super('ACCESS_PENDING', 'it needs your permission to read a private path', '');
  }
}
