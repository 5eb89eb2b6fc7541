import type { JobEvent, JobOutcome, JobView } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { createJobError } from './cluster-job.js';
import { checkJsonOptions } from './items.js';
import { type ProgressEvent, ProgressReader, isPaused, toStatus } from './job-progress.js';
import type { JobSource } from './job-source.js';
import { checkKey } from './submission.js';
import type {
  CallOptions,
  JobProgress,
  JobStatus,
  LogLine,
  RetryOptions,
  Settled,
  StartTime,
  WaitOptions,
} from './types.js';

/** Interval at which a reader that waits for output asks whether its job is paused (ms). */
const pauseCheckMs = 5_000;

/** The members of `Connection` that a handle uses. That class returns handles, so this file cannot import it. */
interface JobOwner {
  readonly clock: Clock;
  run<T>(signal: AbortSignal | undefined, work: (stop: AbortController) => Promise<T>): Promise<T>;
  stream<T>(signal: AbortSignal | undefined, read: (signal: AbortSignal) => AsyncIterable<T>): AsyncGenerator<T, void>;
  readonly watch: JobOwner['stream'];
  warn(message: string): void;
}

/** A job in the cluster. It runs without this process, and any client can get it by its ID. */
export class Job<Result = unknown> {
  readonly id: string;
  readonly #owner: JobOwner;
  readonly #source: JobSource;

  /** @internal */
  constructor(owner: JobOwner, source: JobSource) {
    this.id = source.id;
    this.#owner = owner;
    this.#source = source;
  }

  /** Returns the current state of the job. It is `paused` if the job waits for {@link resume}. @throws ProblemError, NoClusterError. */
  status(): Promise<JobStatus> {
    return this.#owner.run(undefined, ({ signal }) => this.#source.read(signal).then(toStatus));
  }

  /** Cancels the job. It is safe to repeat the call. @throws ProblemError, NoClusterError. */
  cancel(): Promise<JobStatus> {
    return this.#owner.run(undefined, ({ signal }) => this.#source.cancel(signal).then(toStatus));
  }

  /**
   * Continues a paused job. For a job that runs with the files of its submitter, call it on the machine of the submitter.
   * @throws ProblemError with the code `JOB_ENDED`; WorkspaceError, NoClusterError.
   */
  resume(): Promise<JobStatus> {
    return this.#owner.run(undefined, ({ signal }) => this.#source.resume(signal).then(toStatus));
  }

  /**
   * Moves the start of a delayed job. `delayMs` counts from now, so 0 starts the job at once.
   * @throws TypeError without a valid time; ProblemError if the job has started or ended; NoClusterError.
   */
  reschedule({ delayMs, startAt }: StartTime): Promise<JobStatus> {
    return this.#owner.run(undefined, async ({ signal }) => {
      if ((delayMs ?? startAt) === undefined) throw new TypeError('reschedule needs the option delayMs or startAt');
      checkJsonOptions({ delayMs, startAt });
      return toStatus(await this.#source.reschedule({ delayMs, startAt }, signal));
    });
  }

  /**
   * Runs the items of this ended job again that have failed or never ran. Returns a new job with the complete result. It has the code, the
   * options and the `metadata` of this job, and a start time that has not passed. Its status names the job that it continues in `retryOf`.
   * A further call skips what the earlier retries have finished. If one of them runs or has finished all items, the call returns it.
   * @throws ProblemError with the code `JOB_UNFINISHED` or `RETRY_NOTHING`; WorkspaceError, NoClusterError.
   */
  retry({ idempotencyKey, signal }: RetryOptions = {}): Promise<Job<Result>> {
    return this.#owner.run(
      signal,
      async (stop) => new Job(this.#owner, await this.#source.retry(checkKey(idempotencyKey), stop.signal)),
    );
  }

  /**
   * Yields the current progress, then each change, and at last the end of the job, also if it has failed. Without a change, the progress
   * is repeated every 15 s. Leaving the loop does not affect the job.
   * @example from(job.progress()).pipe(map((data) => ({ data }))) // The result of a method with Nest's decorator Sse
   * @throws ProblemError, NoClusterError; ServiceUnavailableException when a Nest application shuts down.
   */
  progress({ signal }: CallOptions = {}): AsyncGenerator<JobProgress, void> {
    return this.#owner.watch(signal, (stop) => new ProgressReader(this.#source, this.#owner.clock, stop).read());
  }

  /**
   * Resolves when the job has succeeded. The signal ends only the wait, not the job. A pause by a person causes a warning.
   * @throws JobError if the job fails, is cancelled, or is paused after a reboot; ProblemError, NoClusterError.
   */
  wait(options: WaitOptions = {}): Promise<JobView> {
    return this.#owner.run(options.signal, async ({ signal }) =>
      this.#readSucceeded(await this.#waitForEnd({ ...options, signal }, false), signal),
    );
  }

  /**
   * Waits like {@link wait}, and then yields the results in the order of the items. For a script with `reduce`, `gather` or `main`, yields
   * their result.
   * @throws ItemError at an item whose failure the job has tolerated; the errors of `wait`.
   */
  results(options: WaitOptions = {}): AsyncGenerator<Result, void> {
    const results = this.#owner.stream(options.signal, (signal) => this.#readResults({ ...options, signal }));
    return results as AsyncGenerator<Result, void>;
  }

  /**
   * Yields the outcome of each item as soon as it exists, also of failed items.
   * @throws JobError after the last outcome, if the job fails, is cancelled, or is paused after a reboot; ProblemError, NoClusterError.
   */
  settled({ signal }: CallOptions = {}): AsyncGenerator<Settled<Result>, void> {
    const outcomes = this.#owner.stream(signal, (stop) =>
      this.#readUnlessOrphaned(stop, (one) => this.#source.readSettled(one)),
    );
    return outcomes as AsyncGenerator<Settled<Result>, void>;
  }

  /**
   * Yields what the items of a command write to one stream, in input order, until the job ends. Includes failed items.
   * @throws JobError if the job is paused after a reboot; ProblemError, NoClusterError.
   */
  output(stream: 'stdout' | 'stderr' = 'stdout', { signal }: CallOptions = {}): AsyncGenerator<Uint8Array, void> {
    return this.#owner.stream(signal, (stop) =>
      this.#readUnlessOrphaned(stop, (one) => this.#source.readOutput(stream, one)),
    );
  }

  /**
   * Yields the lines that the code has printed, from the first one until the job ends, also if it fails.
   * @example for await (const { text, ...source } of job.logs()) logger.info({ ...JSON.parse(text), ...source });
   * @throws ProblemError, NoClusterError.
   */
  logs({ signal }: CallOptions = {}): AsyncGenerator<LogLine, void> {
    return this.#owner.stream(signal, (stop) => this.#source.readLog(stop));
  }

  #waitForEnd(
    options: WaitOptions & { readonly signal: AbortSignal },
    wantsResult: boolean,
  ): Promise<JobOutcome | JobView> {
    const follow = (): Promise<JobView> => this.#follow(options);
    const isWatched = (options.onProgress ?? options.onLog) !== undefined;
    return isWatched ? follow() : this.#source.waitInTurn({ follow, wantsResult, signal: options.signal });
  }

  /** Only the view of a job has its failure. */
  async #readSucceeded(ended: JobOutcome | JobView, signal: AbortSignal): Promise<JobView> {
    const job = 'items' in ended ? ended : await this.#source.read(signal);
    if (job.state === 'failed' || job.state === 'cancelled') throw createJobError(this.#source, job.state, job.failure);
    return job;
  }

  #follow(options: WaitOptions): Promise<JobView> {
    return this.#owner.run(options.signal, async (stop) => {
      const onEvent = (event: JobEvent): void => {
        if (event.event === 'progress' && !stop.signal.aborted) this.#report(event, options, stop);
      };
      const [job] = await Promise.all([
        this.#source.follow(onEvent, stop.signal),
        options.onLog && this.#source.followLog(options.onLog, stop.signal),
      ]).finally(() => stop.abort());
      options.onProgress?.({ done: job.items.committed, failed: job.items.failed, total: job.items.total });
      return job;
    });
  }

  #report(event: ProgressEvent, { onProgress }: WaitOptions, stop: AbortController): void {
    // A failed request needs no report, because the wait itself notices an outage.
    if (isPaused(event)) this.#checkPause(stop).catch(() => undefined);
    try {
      onProgress?.({ done: event.committed, failed: event.failed, total: event.items, etaMs: event.etaMs });
    } catch (thrown) {
      stop.abort(thrown);
    }
  }

  /** An event can be about a pause that has long ended. */
  async #checkPause(stop: AbortController): Promise<void> {
    const view = await this.#source.read(stop.signal);
    this.#stopIfOrphaned(view, stop);
    if (!stop.signal.aborted && isPaused(view))
      this.#owner.warn(`job ${this.id} is paused. Continue it with job.resume(), or with: das job resume ${this.id}`);
  }

  /** Nobody has decided the pause after a reboot, so nobody may know that it needs an end. */
  #stopIfOrphaned({ waiting }: JobView, stop: AbortController): void {
    if (waiting?.annotations?.some(({ code }) => code === 'orphaned') !== true) return;
    const hint = `continue it with job.resume(), or with: das job resume ${this.id}`;
    stop.abort(
      createJobError(this.#source, 'paused', { code: 'CLIENT_ABSENT', message: 'its client has ended', hint }),
    );
  }

  /** Asks for the state only while no value arrives. So the caller gets all that exists, and an abandoned loop keeps no timer. */
  async *#readUnlessOrphaned<T>(
    signal: AbortSignal,
    read: (signal: AbortSignal) => AsyncIterable<T>,
  ): AsyncGenerator<T, void> {
    const stop = new AbortController();
    const { clock } = this.#owner;
    let waitsSince: number | undefined;
    let cancel: (() => void) | undefined;
    const check = (): void => {
      const since = waitsSince;
      cancel = since === undefined ? undefined : clock.callAfter(pauseCheckMs, check);
      if (since === undefined || clock.monotonic() - since < pauseCheckMs / 2) return;
      // A failed request needs no report, because the reader itself notices an outage.
      this.#source.read(stop.signal).then(
        (view) => waitsSince === since && this.#stopIfOrphaned(view, stop),
        () => undefined,
      );
    };
    const beginWait = (): void => {
      waitsSince = clock.monotonic();
      cancel ??= clock.callAfter(pauseCheckMs, check);
    };
    try {
      beginWait();
      for await (const value of read(AbortSignal.any([signal, stop.signal]))) {
        waitsSince = undefined;
        yield value;
        beginWait();
      }
    } catch (thrown) {
      stop.signal.throwIfAborted();
      throw thrown;
    } finally {
      cancel?.();
      stop.abort();
    }
  }

  async *#readResults(options: WaitOptions & { readonly signal: AbortSignal }): AsyncGenerator<unknown, void> {
    const { signal } = options;
    const ended = await this.#waitForEnd(options, true);
    yield* this.#source.readResults(
      ended.state === 'succeeded' ? ended : await this.#readSucceeded(ended, signal),
      signal,
    );
  }
}
