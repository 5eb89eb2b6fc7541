import { ClusterClient, Condition, abandonJob, submitUnderKey } from '@das/api-client';
import { type JobOutcome, type JobView, api } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { SystemClock } from '@das/platform/clock';
import { ClusterJob } from './cluster-job.js';
import type { CodeFacts } from './hints.js';
import type { AnyIterable } from './items.js';
import type { TurnRequest } from './job-source.js';
import { Job } from './job.js';
import {
  type JobRequest,
  type Launch,
  type StartedJob,
  describeCode,
  toSandboxSubmission,
  toStartedJob,
} from './launcher.js';
import { watchOutage } from './outage-watch.js';
import type { OpenPool } from './pool/caller.js';
import type { Envelope } from './pool/job-format.js';
import type { PoolSource } from './pool/worker-script.js';
import type { Lines } from './submission.js';
import type { ConnectOptions, PoolOptions } from './types.js';
import { markUncertain } from './uncertain-submission.js';

/** The list of nodes is read again after this time (ms), so that a client that runs for months knows the nodes that have joined. */
const discoverMs = 30_000;
/** A node that died during a submission holds its key until the cluster notices. The client asks this often, once a second. */
const keyTriesMax = 30;
/** Maximum time to wait for the cancellation of a job that the caller has given up (ms). */
const abandonMs = 5_000;

export type HoldPurpose = 'call' | 'clean-up';

/** The client that all calls of one `Das` share. */
export class Connection extends ClusterClient {
  readonly #closing = new AbortController();
  readonly #calls = new Set<AbortController>();
  readonly #watchers = new Set<AbortController>();
  #watchingEnd: Error | undefined;
  readonly #releases = new Condition(new AbortController().signal);
  #discoveredAt = -Infinity;

  constructor(
    urls: readonly string[],
    protected readonly options: ConnectOptions & { readonly ca?: string | undefined },
    clock: Clock = new SystemClock(),
  ) {
    super({ urls, token: options.token, ca: options.ca }, clock, options.onNote);
  }

  /** Checks the addresses and the token, and learns the other nodes. @throws ProblemError, NoClusterError. */
  async start(): Promise<this> {
    await this.run(undefined, async () => {
      await this.call(api.listNodes, {});
      await this.discover();
    });
    return this;
  }

  /** Keeps the program alive until the returned function is called. Only Node.js needs this. A clean-up never starts a stopped cluster. */
  hold(_purpose: HoldPurpose = 'call'): Cancel {
    return () => undefined;
  }

  /** Reads all items before the submission, so that an input that fails leaves no job. @throws the errors of `lines`. */
  keepLines(lines: AnyIterable<string>): Promise<Lines> {
    return Array.fromAsync(lines);
  }

  /**
   * Creates a job. This class knows only sandbox jobs without local files, which is all that a browser can have.
   * @throws TypeError if the code cannot be sent; the errors of {@link submit}.
   */
  async launch(launch: Launch, signal: AbortSignal): Promise<StartedJob> {
    const job = await this.submit({ body: toSandboxSubmission(launch), key: launch.key }, signal);
    return toStartedJob(job, describeCode(launch, false));
  }

  /** Returns the handle of a job, without a request. `launch` is known if this program has submitted the job. */
  openJob<Result>(id: string, facts?: CodeFacts, launch?: Launch): Job<Result> {
    return new Job(this, new ClusterJob(this, id, facts, launch));
  }

  /** Runs the command `das` for this cluster, and returns its output. @throws TypeError, because a browser cannot. */
  runDas(args: readonly string[], _signal: AbortSignal): Promise<unknown> {
    throw new TypeError(`the job uses the files of its submitter, so run this on that machine: das ${args.join(' ')}`);
  }

  /** Shows a warning of the client itself. */
  warn(message: string): void {
    // oxlint-disable-next-line no-console -- A browser has no other place for it.
    (this.options.onWarning ?? console.warn)(message);
  }

  /** @throws TypeError, because pools need Node.js. */
  openPool(_source: PoolSource | URL | string, _options: PoolOptions): OpenPool {
    throw new TypeError('a pool needs Node.js; in a browser, use `map` or `run`');
  }

  /** Returns the value in a result of `Pool.submit`. @throws TypeError, because its decoder needs Node.js. */
  openEnvelope(_envelope: Envelope, _signal: AbortSignal): Promise<unknown> {
    throw new TypeError('a result of the job is not plain JSON, so only Node.js can read it');
  }

  /** Learns the addresses of new nodes, unless it has done so recently. Never fails. */
  async discover(): Promise<void> {
    const now = this.clock.monotonic();
    if (this.options.discover === false || now - this.#discoveredAt < discoverMs) return;
    this.#discoveredAt = now;
    await this.learn(this.#closing.signal);
  }

  /**
   * Registers a call. Its controller aborts when `signal` does or the connection closes. The call must end with `release`.
   * @throws the reason of the signal; AbortError if the connection is closed.
   */
  begin(signal: AbortSignal | undefined): { readonly stop: AbortController; readonly release: () => void } {
    this.#closing.signal.throwIfAborted();
    signal?.throwIfAborted();
    // `AbortSignal.any` would leave a reference in the long-lived signals for each call.
    const stop = new AbortController();
    const abort = (): void => stop.abort(signal?.reason);
    signal?.addEventListener('abort', abort);
    this.#calls.add(stop);
    const endHold = this.hold();
    const release = (): void => {
      endHold();
      signal?.removeEventListener('abort', abort);
      this.#calls.delete(stop);
      this.#releases.notify();
    };
    return { stop, release };
  }

  /** Runs `work` as a call; see {@link begin}. */
  async run<T>(signal: AbortSignal | undefined, work: (stop: AbortController) => Promise<T>): Promise<T> {
    const { stop, release } = this.begin(signal);
    return work(stop).finally(release);
  }

  /** Like {@link run}, for a stream. An aborted stream is released at once, because its consumer may never return. */
  async *stream<T>(
    signal: AbortSignal | undefined,
    read: (signal: AbortSignal) => AsyncIterable<T>,
  ): AsyncGenerator<T, void> {
    const { stop, release } = this.begin(signal);
    stop.signal.addEventListener('abort', release);
    try {
      for await (const value of read(stop.signal)) {
        stop.signal.throwIfAborted();
        yield value;
      }
    } finally {
      stop.abort();
    }
  }

  /** Like {@link stream}, for a stream that only shows a state, and that can stay open for hours. {@link endWatching} aborts it. */
  watch<T>(signal: AbortSignal | undefined, read: (signal: AbortSignal) => AsyncIterable<T>): AsyncGenerator<T, void> {
    return this.stream(signal, (stop) => {
      if (this.#watchingEnd) throw this.#watchingEnd;
      const watcher = new AbortController();
      this.#watchers.add(watcher);
      stop.addEventListener('abort', () => this.#watchers.delete(watcher));
      return read(AbortSignal.any([stop, watcher.signal]));
    });
  }

  /** Aborts the present and all later streams of {@link watch}. Other calls continue. Returns whether one was open. */
  endWatching(reason: Error): boolean {
    this.#watchingEnd = reason;
    for (const watcher of this.#watchers) watcher.abort(reason);
    return this.#watchers.size > 0;
  }

  /** Creates one job, even if several nodes get the request. @throws ProblemError, NoClusterError; see {@link markUncertain}. */
  async submit({ key = createKey(), ...request }: JobRequest, signal: AbortSignal): Promise<JobView> {
    void this.discover();
    // The request outlives the signal for a moment. Otherwise the caller could not cancel a job that is already created.
    const late = new AbortController();
    let cancel = (): void => undefined;
    const abortLater = (): void => {
      cancel = this.clock.callAfter(abandonMs, () => late.abort(signal.reason));
    };
    signal.throwIfAborted();
    signal.addEventListener('abort', abortLater);
    // The calls of an open job outlast a failover of the database, which can take longer.
    const isOpen = (request.body as { input?: { open?: object } }).input?.open !== undefined;
    const unwatch = isOpen ? undefined : watchOutage(this, (error) => late.abort(error));
    let keyTries = 0;
    try {
      return await submitUnderKey(this, key, {
        send: (keyed) =>
          this.sendSubmission({ ...request, key, headers: { ...request.headers, ...keyed } }, late.signal),
        checkRepeat: (refusal, error) => {
          // A busy node makes progress, so the submission waits for as long as it takes. `call` has waited for an unavailable one.
          if (refusal === 'busy') late.signal.throwIfAborted();
          else if (refusal === 'unavailable' || ++keyTries === keyTriesMax) throw error;
        },
      });
    } catch (thrown) {
      throw markUncertain(thrown, key);
    } finally {
      signal.removeEventListener('abort', abortLater);
      cancel();
      unwatch?.();
    }
  }

  /** Makes one try of {@link submit}. */
  protected sendSubmission({ body, retryOf, headers }: JobRequest, signal: AbortSignal): Promise<JobView> {
    const options = { upload: body as FormData, headers, signal };
    return retryOf === undefined
      ? this.call(api.submitJob, {}, options)
      : this.call(api.retryJob, { job: retryOf }, options);
  }

  /** Waits for the end of a job of a pool. Only Node.js has pools, and lets their jobs wait together. */
  waitInTurn(_job: string, { follow }: TurnRequest): Promise<JobOutcome | JobView> {
    return follow();
  }

  /** See {@link abandonJob}. */
  abandon(job: string): Promise<void> {
    return abandonJob(this, job, abandonMs);
  }

  /** Stops all calls, and waits until they have ended. */
  async close(): Promise<void> {
    this.#closing.abort(new DOMException('the client is closed', 'AbortError'));
    for (const call of this.#calls) call.abort(this.#closing.signal.reason);
    await this.#releases.waitUntil(() => this.#calls.size === 0);
  }
}

/** Creates a random key of 128 bits. `crypto.randomUUID` is missing in pages without HTTPS. */
// oxlint-disable-next-line no-restricted-globals -- `createId` needs Node.js.
export const createKey = (): string => crypto.getRandomValues(new Uint32Array(4)).join('-');
