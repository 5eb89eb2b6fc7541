import {
  type ClusterClient,
  type CompletedItem,
  ProblemError,
  followCompleted,
  followJob,
  readWithFailover,
  splitLines,
} from '@das/api-client';
import { type Failure, type JobEvent, type JobView, api } from '@das/contracts';
import { ItemError, JobError } from './errors.js';
import { type CodeFacts, explainFailure } from './hints.js';
import { type Envelope, isEnvelope, isPoolJob } from './pool/job-format.js';
import type { Settled, WaitOptions } from './types.js';

/** After this time, a wait for results follows the events of the job (ms). */
const smallJobMsMax = 5_000;

/** The members of `Connection` that a job uses. That class opens pools, which return jobs, so this file cannot import it. */
interface JobConnection extends ClusterClient {
  run<T>(signal: AbortSignal | undefined, work: (stop: AbortController) => Promise<T>): Promise<T>;
  stream<T>(signal: AbortSignal | undefined, read: (signal: AbortSignal) => AsyncIterable<T>): AsyncGenerator<T, void>;
  openEnvelope(envelope: Envelope, signal: AbortSignal): Promise<unknown>;
}

/** A job in the cluster. It runs without this process, and any client can get it by its ID. */
export class Job<Result = unknown> {
  readonly id: string;
  readonly #connection: JobConnection;
  readonly #facts: CodeFacts;
  #isPoolJob: boolean | undefined;

  /** @internal */
  constructor(connection: JobConnection, id: string, facts: CodeFacts = {}) {
    this.id = id;
    this.#connection = connection;
    this.#facts = facts;
    this.#isPoolJob = facts.isPoolJob;
  }

  /** Returns the current state of the job. @throws ProblemError, NoClusterError. */
  status(): Promise<JobView> {
    const connection = this.#connection;
    return connection.run(undefined, ({ signal }) => connection.call(api.getJob, { job: this.id }, { signal }));
  }

  /** Cancels the job. It is safe to repeat the call. @throws ProblemError, NoClusterError. */
  cancel(): Promise<JobView> {
    const connection = this.#connection;
    return connection.run(undefined, ({ signal }) => connection.call(api.cancelJob, { job: this.id }, { signal }));
  }

  /**
   * Resolves when the job has succeeded. The signal ends only the wait, not the job.
   * @throws JobError if the job fails or is cancelled; ProblemError, NoClusterError.
   */
  wait(options: WaitOptions = {}): Promise<JobView> {
    return this.#connection.run(options.signal, async (stop) => {
      const onEvent = (event: JobEvent): void => {
        if (event.event !== 'progress' || stop.signal.aborted) return;
        try {
          options.onProgress?.({ done: event.committed, failed: event.failed, total: event.items, etaMs: event.etaMs });
        } catch (thrown) {
          stop.abort(thrown);
        }
      };
      const [job] = await Promise.all([
        followJob(this.#connection, this.id, onEvent, stop.signal),
        options.onLog && this.#followLog(options.onLog, stop.signal),
      ]).finally(() => stop.abort());
      options.onProgress?.({ done: job.items.committed, failed: job.items.failed, total: job.items.total });
      if (job.state === 'failed' || job.state === 'cancelled') throw this.#createError(job.state, job.failure);
      return job;
    });
  }

  /**
   * Waits like {@link wait}, and then yields the results in the order of the items. For a script with `reduce`, `gather` or `main`, yields
   * their result.
   * @throws ItemError at an item whose failure the job has tolerated; the errors of `wait`.
   */
  results(options: WaitOptions = {}): AsyncGenerator<Result, void> {
    return this.#connection.stream(options.signal, (signal) => this.#readResults(options, signal));
  }

  /**
   * Yields the outcome of each item as soon as it exists, also of failed items.
   * @throws JobError after the last outcome, if the job fails or is cancelled; ProblemError, NoClusterError.
   */
  settled(options: Pick<WaitOptions, 'signal'> = {}): AsyncGenerator<Settled<Result>, void> {
    return this.#connection.stream(options.signal, (signal) => this.#readSettled(signal));
  }

  /** Yields what the items of a command write to one stream, in input order, until the job ends. Includes failed items. */
  output(
    stream: 'stdout' | 'stderr' = 'stdout',
    options: Pick<WaitOptions, 'signal'> = {},
  ): AsyncGenerator<Uint8Array, void> {
    const request = { job: this.id, stream, follow: true };
    return this.#connection.stream(options.signal, (signal) =>
      readWithFailover(this.#connection, api.getOutput, request, { signal }),
    );
  }

  async #followLog(onLog: (line: string) => void, signal: AbortSignal): Promise<void> {
    const body = readWithFailover(this.#connection, api.getLogs, { job: this.id, follow: true }, { signal });
    for await (const line of splitLines(body)) onLog(line);
  }

  async *#readResults(options: WaitOptions, signal: AbortSignal): AsyncGenerator<Result, void> {
    const isWatched = (options.onProgress ?? options.onLog) !== undefined;
    if (this.#facts.isPoolJob && !isWatched && (yield* this.#readIfEndingSoon(signal))) return;
    const { items } = await this.wait({ ...options, signal });
    const body = readWithFailover(this.#connection, api.getResults, { job: this.id }, { signal });
    for await (const line of splitLines(body)) yield await this.#parseResult(line, items.failed > 0, signal);
  }

  /**
   * Most jobs of a pool are small, so one request waits for the end and gets the results. Returns false if the job has not succeeded by then.
   * In such a job, only a failure has the key `$error`.
   */
  async *#readIfEndingSoon(signal: AbortSignal): AsyncGenerator<Result, boolean> {
    const request = { job: this.id, waitMs: smallJobMsMax };
    const lines = splitLines(readWithFailover(this.#connection, api.getResults, request, { signal }));
    const first = await lines.next().catch((thrown: unknown) => {
      if (!(thrown instanceof ProblemError)) throw thrown;
    });
    if (first === undefined) return false;
    try {
      for (let next = first; next.done !== true; next = await lines.next())
        yield await this.#parseResult(next.value, true, signal);
    } finally {
      await lines.return();
    }
    return true;
  }

  #parseResult(line: string, mayHaveFailed: boolean, signal: AbortSignal): Promise<Result> {
    const value: unknown = JSON.parse(line);
    const failure = mayHaveFailed ? (value as { $error?: Failure } | null)?.$error : undefined;
    if (failure?.item !== undefined) throw new ItemError(failure.item, explainFailure(failure, this.#facts));
    return this.#decode(value, signal);
  }

  async *#readSettled(signal: AbortSignal): AsyncGenerator<Settled<Result>, void> {
    for await (const line of followCompleted(this.#connection, this.id, signal)) {
      if ('value' in line)
        yield { status: 'fulfilled', index: line.item, value: await this.#decode(line.value, signal) };
      else if ('error' in line) yield toSettled(line, line.item, this.#facts);
      else if (line.end.state !== 'succeeded') throw this.#createError(line.end.state, line.end.error);
    }
  }

  /** A handle that was created from an ID must ask whether an object that looks like an envelope is one. */
  async #decode(value: unknown, signal: AbortSignal): Promise<Result> {
    if (!isEnvelope(value)) return value as Result;
    this.#isPoolJob ??= isPoolJob(await this.#connection.call(api.getJob, { job: this.id }, { signal }));
    return (this.#isPoolJob ? await this.#connection.openEnvelope(value, signal) : value) as Result;
  }

  #createError(state: JobError['state'], failure: Failure | undefined): JobError {
    return new JobError(this.id, state, failure && explainFailure(failure, this.#facts));
  }
}

/** Converts a line of the results. `index` is the position of the item in the caller's input. @internal */
export const toSettled = <Result>(line: CompletedItem, index: number, facts: CodeFacts): Settled<Result> =>
  'error' in line
    ? { status: 'rejected', index, reason: new ItemError(index, explainFailure(line.error, facts)) }
    : { status: 'fulfilled', index, value: line.value as Result };
