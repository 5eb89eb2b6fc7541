import { requireSameResults } from './code.js';
import type { Connection } from './connection.js';
import { EndedJobs, type EndedJobsOptions } from './ended-jobs.js';
import { checkJsonOptions, convertItems, toLine } from './items.js';
import type { Job } from './job.js';
import { mapItems } from './map.js';
import { type Launch, type StartedJob, abandonIfAborted, isText } from './launcher.js';
import { type AnyFunction, FunctionPool, Pool } from './pool/pool.js';
import { checkKey, freeLines } from './submission.js';
import type {
  BatchCode,
  BatchOption,
  Items,
  JsonCode,
  MapOptions,
  Params,
  PoolOptions,
  Received,
  SettledItem,
  SubmitOptions,
  Unbatched,
  WaitOptions,
} from './types.js';

type AnyCode = Launch['code'];

/** A client of a cluster, which `connect` returns. If a node fails, all calls continue on another one. */
export class Das {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** For the Nest module. @internal */
  static getConnection(das: Das): Connection {
    return das.#connection;
  }

  /**
   * Returns a pool of workers that call the functions of a module, or one function. Use it for many calls, such as one for each request of
   * a server. The workers start with the first call. They have the packages, the files and the environment variables of this program.
   * @example const images = das.pool<typeof import('./images.js')>(new URL('./images.js', import.meta.url));
   * @throws TypeError if the module does not exist, or the function has no source.
   */
  pool<Module = Record<string, AnyFunction>>(module: URL | string, options?: PoolOptions): Pool<Module>;
  pool<F extends AnyFunction>(code: F, options?: PoolOptions): FunctionPool<F>;
  pool(code: URL | string | AnyFunction, options: PoolOptions = {}): Pool | FunctionPool<AnyFunction> {
    if (typeof code !== 'function') return new Pool(this.#connection.openPool(code, options));
    return new FunctionPool(new Pool(this.#connection.openPool({ function: code }, options)));
  }

  /**
   * Runs `code` for each item, and yields the results while the input is still being read. So the input can be endless. The work begins
   * with the loop, and is cancelled when the loop ends, also by `break` or an error.
   * @example for await (const square of das.map((n) => n * n, [1, 2, 3])) console.log(square);
   * @throws ItemError at the first failed item; the errors of {@link mapSettled}.
   */
  map<Item, Result = unknown, P extends object = Params>(
    code: JsonCode<Item, Result, P>,
    items: Items<Item>,
    options?: Unbatched<MapOptions<P>>,
  ): AsyncGenerator<Received<Result>, void>;
  /** Like the other form, but the code gets arrays of items. */
  map<Item, Result = void, P extends object = Params>(
    code: BatchCode<Item, Result, P>,
    items: Items<Item>,
    options: MapOptions<P> & BatchOption,
  ): AsyncGenerator<Received<Result>, void>;
  async *map(code: AnyCode, items: Items<unknown>, options: MapOptions<unknown> = {}): AsyncGenerator<unknown, void> {
    for await (const outcome of mapItems(this.#connection, code, items, options)) {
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
    items: Items<Item>,
    options?: Unbatched<MapOptions<P>>,
  ): AsyncGenerator<SettledItem<Item, Received<Result>>, void>;
  /** Like the other form, but the code gets arrays of items. */
  mapSettled<Item, Result = void, P extends object = Params>(
    code: BatchCode<Item, Result, P>,
    items: Items<Item>,
    options: MapOptions<P> & BatchOption,
  ): AsyncGenerator<SettledItem<Item, Received<Result>>, void>;
  mapSettled(
    code: AnyCode,
    items: Items<unknown>,
    options: MapOptions<unknown> = {},
  ): AsyncGenerator<SettledItem<unknown, unknown>, void> {
    return mapItems(this.#connection, code, items, options);
  }

  /**
   * Runs a job, and resolves with all its results. If the call fails or is aborted, the job is cancelled. But a job with an
   * `idempotencyKey` continues, so that a repeated call gets its results. Like a loop, it retries no item by default.
   * @throws the errors of {@link submit} and of `Job.results`.
   */
  run<Item, Result = unknown, P extends object = Params>(
    code: JsonCode<Item, Result, P>,
    items?: Items<Item>,
    options?: Unbatched<SubmitOptions<P> & WaitOptions>,
  ): Promise<Received<Result>[]>;
  /** Like the other form, but the code gets arrays of items. */
  run<Item, Result = void, P extends object = Params>(
    code: BatchCode<Item, Result, P>,
    items: Items<Item> | undefined,
    options: SubmitOptions<P> & WaitOptions & BatchOption,
  ): Promise<Received<Result>[]>;
  run(
    code: AnyCode,
    items?: Items<unknown>,
    {
      onProgress,
      onLog,
      signal: given,
      idempotencyKey: key,
      retries = 0,
      ...others
    }: SubmitOptions<unknown> & WaitOptions = {},
  ): Promise<unknown[]> {
    return this.#connection.run(given, async ({ signal }) => {
      const options = { ...others, retries };
      const lifetime = key === undefined ? 'attached' : 'detached';
      const started = await this.#start({ code, options, key, lifetime, isQuiet: onLog !== undefined }, items, signal);
      const job = this.#connection.openJob(started.id, started.facts);
      try {
        return await Array.fromAsync(job.results({ onProgress, onLog, signal }));
      } catch (thrown) {
        if (lifetime === 'attached') await this.#connection.abandon(job.id);
        throw thrown;
      } finally {
        if (lifetime === 'attached') await started.finish();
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
    items?: Items<Item>,
    options?: Unbatched<SubmitOptions<P>>,
  ): Promise<Job<Received<Result>>>;
  /** Like the other form, but the code gets arrays of items. */
  submit<Item, Result = void, P extends object = Params>(
    code: BatchCode<Item, Result, P>,
    items: Items<Item> | undefined,
    options: SubmitOptions<P> & BatchOption,
  ): Promise<Job<Received<Result>>>;
  submit(
    code: AnyCode,
    items?: Items<unknown>,
    { signal, idempotencyKey: key, ...options }: SubmitOptions<unknown> = {},
  ): Promise<Job> {
    return this.#connection.run(signal, async (stop) => {
      const started = await this.#start(
        { code, options: { unattended: true, ...options }, key, lifetime: 'detached' },
        items,
        stop.signal,
      );
      return this.#connection.openJob(started.id, started.facts, started.launch);
    });
  }

  /** Returns the job with this ID, without a request. */
  job<Result = unknown>(id: string): Job<Result> {
    return this.#connection.openJob(id);
  }

  /**
   * Returns the jobs of the token's user as they end, whichever process has submitted them. The jobs of `map` and of pools are left out.
   * @example for await (const job of das.endedJobs({ cursor: saved })) console.log(job.id, job.state, job.cursor);
   */
  endedJobs(options: EndedJobsOptions = {}): EndedJobs {
    return new EndedJobs(this.#connection, options);
  }

  /** Stops all calls, closes the pools, and cancels the jobs of `map` and `run`. An idle client holds nothing, so a program can also just end. */
  close(): Promise<void> {
    return this.#connection.close();
  }

  async #start(
    launch: Launch,
    items: Iterable<unknown> | AsyncIterable<unknown> | undefined,
    signal: AbortSignal,
  ): Promise<StartedJob & { readonly launch: Launch | undefined }> {
    checkJsonOptions(launch.options);
    checkKey(launch.key);
    const connection = this.#connection;
    const lines = items === undefined ? undefined : await connection.keepLines(convertItems(items, toLine, signal));
    let kept: Launch | undefined;
    try {
      const whole = { ...launch, options: { ...requireSameResults(launch.code), ...launch.options }, lines };
      const started = await abandonIfAborted(connection, await connection.launch(whole, signal), launch.key, signal);
      if (launch.lifetime === 'detached') await started.finish();
      // Only the retry of a workspace job needs the items again.
      const isSandboxed = isText(launch.code) ? launch.options.sandbox !== false : started.facts.isSandboxed;
      if (launch.lifetime === 'detached' && isSandboxed !== true) kept = whole;
      return { ...started, launch: kept };
    } finally {
      if (kept === undefined) await freeLines(lines);
    }
  }
}
