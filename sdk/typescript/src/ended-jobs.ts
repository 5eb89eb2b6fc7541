import { type JobView, api } from '@das/contracts';
import type { Connection } from './connection.js';

/** Time for which a request waits for a job (ms). The client gives up on a node that has not responded for 20 s. */
const waitMs = 15_000;

/** A job that has ended. */
export interface EndedJob {
  readonly id: string;
  readonly state: 'succeeded' | 'failed' | 'cancelled';
  /** The time of the end (ISO 8601). */
  readonly finishedAt: string;
  /** Continues the stream behind this job. Save it after you have handled the job. */
  readonly cursor: string;
  /** The job with its name, counts and failure, as `Job.status` returns it. It is missing if the job has been deleted. */
  readonly view?: JobView | undefined;
}

/** The argument of a method with `@OnJobEnded()`. If the job is a retry, `retryOf` is the ID of the earlier job. */
export type EndedJobView = JobView & { readonly state: EndedJob['state'] };

/** The options of `endedJobs`. */
export interface EndedJobsOptions {
  /** The `cursor` of the last job that you have handled, or `now` for only later jobs. Default: `oldest`, for all that the cluster knows. */
  readonly cursor?: string | undefined;
  /** Stops the loop, which then fails with the reason of the signal. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The endless stream of the ended jobs of the token's user. A loop over it throws ProblemError with the code `CURSOR_EXPIRED` if the stream
 * cannot continue without a gap, and NoClusterError after an outage. A later loop continues with the first job that was not handled: the
 * one whose loop body has thrown or left the loop, or else the next one.
 */
export class EndedJobs implements AsyncIterable<EndedJob> {
  readonly #connection: Connection;
  readonly #signal: AbortSignal | undefined;
  #cursor: string;

  /** @internal */
  constructor(connection: Connection, { cursor = 'oldest', signal }: EndedJobsOptions) {
    this.#connection = connection;
    this.#signal = signal;
    this.#cursor = cursor;
  }

  /**
   * Checks the cursor, and returns it. `now` is replaced by the cursor of this moment, so the stream has all jobs that you submit afterwards.
   * A loop does this by itself when it begins.
   * @throws ProblemError, NoClusterError.
   */
  async open(): Promise<string> {
    if (this.#cursor === 'oldest') return this.#cursor;
    this.#cursor = (await this.#readPage({ limit: 0 }, this.#signal)).cursor;
    return this.#cursor;
  }

  [Symbol.asyncIterator](): AsyncGenerator<EndedJob, void> {
    return this.#connection.stream(this.#signal, (signal) => this.#read(signal));
  }

  async *#read(signal: AbortSignal): AsyncGenerator<EndedJob, void> {
    // If a waiting request with `now` were repeated on another node, it would skip the jobs that have ended in between.
    if (this.#cursor === 'now') await this.open();
    for (;;) {
      void this.#connection.discover();
      for (const job of (await this.#readPage({ waitMs }, signal)).jobs) {
        yield job;
        this.#cursor = job.cursor;
      }
    }
  }

  /** Each request is a call of its own, because it leaves a reference in its signal. */
  #readPage(request: { readonly limit: 0 } | { readonly waitMs: number }, signal: AbortSignal | undefined) {
    const connection = this.#connection;
    return connection.run(signal, (stop) =>
      connection.call(api.listEndedJobs, { ...request, after: this.#cursor }, { signal: stop.signal }),
    );
  }
}
