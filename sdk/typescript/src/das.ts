import type { Connection } from './connection.js';
import { EndedJobs, type EndedJobsOptions } from './ended-jobs.js';
import { checkParams, readLines } from './items.js';
import { Job } from './job.js';
import { mapItems } from './map.js';
import { createSubmission } from './submission.js';
import type { JsonCode, MapOptions, Params, Received, SettledItem, SubmitOptions, WaitOptions } from './types.js';

/** A client of a cluster, which `connect` returns. If a node fails, all calls continue on another one. */
export class Das {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Runs `code` for each item, and yields the results while the input is still being read. So the input can be endless. The work begins
   * with the loop, and is cancelled when the loop ends, also by `break` or an error.
   * @example for await (const square of das.map((n) => n * n, [1, 2, 3])) console.log(square);
   * @throws ItemError at the first failed item; the errors of {@link mapSettled}.
   */
  async *map<Item, Result = unknown, P extends object = Params>(
    code: JsonCode<Item, Result, P>,
    items: Iterable<Item> | AsyncIterable<Item>,
    options: MapOptions<P> = {},
  ): AsyncGenerator<Received<Result>, void> {
    for await (const outcome of this.mapSettled<Item, Result, P>(code, items, options)) {
      if (outcome.status === 'rejected') throw outcome.reason;
      yield outcome.value;
    }
  }

  /**
   * Like {@link map}, but yields each item with its value or its error, and continues after failed items.
   * @throws JobError if the job fails as a whole or someone cancels it; ProblemError, NoClusterError; the error of `items`.
   */
  mapSettled<Item, Result = unknown, P extends object = Params>(
    code: JsonCode<Item, Result, P>,
    items: Iterable<Item> | AsyncIterable<Item>,
    options: MapOptions<P> = {},
  ): AsyncGenerator<SettledItem<Item, Received<Result>>, void> {
    return mapItems(this.#connection, code, items, options);
  }

  /**
   * Runs a job, and resolves with all its results. If the call fails or is aborted, the job is cancelled.
   * @throws the errors of {@link submit} and of `Job.results`.
   */
  run<Item, Result = unknown, P extends object = Params>(
    code: JsonCode<Item, Result, P>,
    items?: Iterable<Item> | AsyncIterable<Item>,
    { onProgress, onLog, ...options }: SubmitOptions<P> & WaitOptions = {},
  ): Promise<Received<Result>[]> {
    return this.#connection.run(options.signal, async ({ signal }) => {
      const job = await this.submit<Item, Result, P>(code, items, { ...options, signal });
      const results: Received<Result>[] = [];
      try {
        for await (const result of job.results({ onProgress, onLog, signal })) results.push(result);
        return results;
      } catch (thrown) {
        await this.#connection.abandon(job.id);
        throw thrown;
      }
    });
  }

  /**
   * Starts a job that continues without this process. Resolves when the cluster has stored all items. Omit `items` for a script that
   * defines `split` or `main`.
   * @throws ItemError if an item cannot be sent; ProblemError if the cluster rejects the job; NoClusterError.
   */
  submit<Item, Result = unknown, P extends object = Params>(
    code: JsonCode<Item, Result, P>,
    items?: Iterable<Item> | AsyncIterable<Item>,
    { signal, ...options }: SubmitOptions<P> = {},
  ): Promise<Job<Received<Result>>> {
    const connection = this.#connection;
    return connection.run(signal, async (stop) => {
      checkParams(options.params);
      const lines = items === undefined ? undefined : await readLines(items, stop.signal);
      const { id } = await connection.submit(createSubmission(options, code, lines), stop.signal);
      if (stop.signal.aborted) await connection.abandon(id);
      stop.signal.throwIfAborted();
      return new Job<Received<Result>>(connection, id, typeof code === 'function');
    });
  }

  /** Returns the job with this ID, without a request. */
  job<Result = unknown>(id: string): Job<Result> {
    return new Job(this.#connection, id);
  }

  /**
   * Returns the jobs of the token's user as they end, whichever process has submitted them. The jobs of `map` and of pools are left out.
   * @example for await (const job of das.endedJobs({ cursor: saved })) console.log(job.id, job.state, job.cursor);
   */
  endedJobs(options: EndedJobsOptions = {}): EndedJobs {
    return new EndedJobs(this.#connection, options);
  }

  /** Stops all calls, and cancels the jobs of `map` and `run`. An idle client holds nothing, so a program can also just end. */
  close(): Promise<void> {
    return this.#connection.close();
  }
}
