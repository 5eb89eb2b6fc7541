import { unlessAborted } from '@das/platform/basics';
import type { Job } from '../job.js';
import type {
  BatchItem,
  BatchOption,
  BatchResult,
  CloseOptions,
  Items,
  PoolCallOptions,
  PoolMapOptions,
  PoolSubmitOptions,
  Readiness,
  ReadinessOptions,
  StartOptions,
  Unbatched,
} from '../types.js';
import type { OpenPool } from './caller.js';
import { mapCalls } from './map-calls.js';
import { checkReadiness } from './readiness.js';

// oxlint-disable-next-line no-explicit-any -- Only `any` accepts all functions, and still lets a caller pass arguments.
export type AnyFunction = (...args: any[]) => unknown;
/** The names of the functions among the exports of a module. */
export type FunctionName<Module> = {
  [Name in keyof Module]: Module[Name] extends AnyFunction ? Name : never;
}[keyof Module] &
  string;
export type ArgumentsOf<F> = F extends (...args: infer Args) => unknown ? Args : never;
export type ResultOf<F> = F extends (...args: never) => infer Result ? Awaited<Result> : never;
/** The input and the job of a function that takes an array of items. */
export type BatchItemsOf<F> = Items<BatchItem<ArgumentsOf<F>[0]>>;
export type BatchJobOf<F> = Job<BatchResult<ResultOf<F>>>;

const defaultGraceMs = 30_000;

/**
 * Calls the functions that a module exports, in workers on all machines. The workers stay between calls, so they load the module once. An
 * idle pool uses no slot, and lets the program exit.
 */
export class Pool<Module = Record<string, AnyFunction>> {
  readonly #open: OpenPool;
  readonly #options: PoolCallOptions;

  /** @internal */
  constructor(open: OpenPool, options: PoolCallOptions = {}) {
    this.#open = open;
    this.#options = options;
  }

  /**
   * Sends the code and starts one worker, which loads the module and calls none of its functions. So a server learns of a wrong module before
   * its first request. Resolves with false, after a warning, if no machine fits or no worker has started within `waitMs`.
   * @throws the error of the module; TypeError if the code cannot be sent; CallError, WorkspaceError, ProblemError, NoClusterError.
   */
  start({ waitMs }: StartOptions = {}): Promise<boolean> {
    const { signal } = this.#options;
    return unlessAborted(signal, this.#open.caller.start([], waitMs), () => signal?.reason as Error);
  }

  /**
   * For a readiness probe. The status is `up` if the cluster responds and a worker has loaded the module. Otherwise the check starts a
   * worker, as {@link start} does. Never rejects.
   * @example this.health.check([() => images.checkReadiness('images')]) // With @nestjs/terminus
   */
  checkReadiness<Key extends string>(key: Key, options?: ReadinessOptions): Promise<Readiness<Key>> {
    return checkReadiness([this.#open.caller], key, options);
  }

  /**
   * Calls one function. The arguments and the result are copied as by `structuredClone`.
   * @example const info = await images.run('thumbnail', 'a.jpg');
   * @throws the error of the function; TypeError if a value cannot be sent; CallError if the worker crashes or exceeds a limit;
   * QueueFullError; JobError, ProblemError, NoClusterError. Other calls are not affected.
   */
  run<Name extends FunctionName<Module>>(
    name: Name,
    ...args: ArgumentsOf<Module[Name]>
  ): Promise<ResultOf<Module[Name]>> {
    return this.#open.caller.call(name, args, this.#options) as Promise<ResultOf<Module[Name]>>;
  }

  /**
   * Calls one function for each item, and yields the results while the input is still being read. Leaving the loop aborts its calls.
   * @throws ItemError at the first failed item, whose `cause` is the error of {@link run}; the error of `items`.
   */
  map<Name extends FunctionName<Module>>(
    name: Name,
    items: Iterable<ArgumentsOf<Module[Name]>[0]> | AsyncIterable<ArgumentsOf<Module[Name]>[0]>,
    options: PoolMapOptions = {},
  ): AsyncGenerator<ResultOf<Module[Name]>, void> {
    return mapCalls(this.#open.caller, name, items, this.#complete(options));
  }

  /**
   * Starts a job that calls one function for each item, in the workers of this pool. Resolves when the cluster has stored all items. The job
   * then continues without this program, so the pool must run in a sandbox. Items and results are copied as for {@link run}.
   * @example const job = await imports.submit('save', rows, { tolerate: '1%' });
   * @throws TypeError if the pool has no sandbox; ItemError if an item cannot be sent; RangeError; ProblemError, NoClusterError.
   */
  submit<Name extends FunctionName<Module>>(
    name: Name,
    items: Items<ArgumentsOf<Module[Name]>[0]>,
    options?: Unbatched<PoolSubmitOptions>,
  ): Promise<Job<ResultOf<Module[Name]>>>;
  /** Like the other form, but the function gets arrays of items. */
  submit<Name extends FunctionName<Module>>(
    name: Name,
    items: BatchItemsOf<Module[Name]>,
    options: PoolSubmitOptions & BatchOption,
  ): Promise<BatchJobOf<Module[Name]>>;
  submit(name: string, items: Items<unknown>, options: PoolSubmitOptions = {}): Promise<Job> {
    return this.#open.submitter.submit(name, items, this.#complete(options));
  }

  /**
   * Returns the same pool with options for its calls and jobs. It keeps the other options of an earlier `with`.
   * @example await images.with({ signal: AbortSignal.timeout(5_000) }).run('thumbnail', 'a.jpg');
   */
  with(options: PoolCallOptions): Pool<Module> {
    return new Pool(this.#open, this.#complete(options));
  }

  /** Waits for the unsettled calls and submissions. Later ones fail, but the jobs of `submit` continue. A program can also just end. */
  async close({ graceMs = defaultGraceMs }: CloseOptions = {}): Promise<void> {
    await Promise.all([this.#open.submitter.close(), this.#open.caller.close(graceMs)]);
  }

  /** An undefined tenant must not free a call from the limits of the tenant that `with` has named. */
  #complete<Options extends PoolCallOptions>(options: Options): Options {
    const { signal = this.#options.signal, tenant = this.#options.tenant } = options;
    return { ...options, signal, tenant };
  }
}

/** A {@link Pool} for one function, so its calls need no name. */
export class FunctionPool<F extends AnyFunction> {
  readonly #pool: Pool<{ default: AnyFunction }>;

  /** @internal */
  constructor(pool: Pool<{ default: AnyFunction }>) {
    this.#pool = pool;
  }

  /** See {@link Pool.start}. */
  start(options?: StartOptions): Promise<boolean> {
    return this.#pool.start(options);
  }

  /** See {@link Pool.checkReadiness}. */
  checkReadiness<Key extends string>(key: Key, options?: ReadinessOptions): Promise<Readiness<Key>> {
    return this.#pool.checkReadiness(key, options);
  }

  /** See {@link Pool.run}. */
  run(...args: ArgumentsOf<F>): Promise<ResultOf<F>> {
    return this.#pool.run('default', ...args) as Promise<ResultOf<F>>;
  }

  /** See {@link Pool.map}. */
  map(
    items: Iterable<ArgumentsOf<F>[0]> | AsyncIterable<ArgumentsOf<F>[0]>,
    options?: PoolMapOptions,
  ): AsyncGenerator<ResultOf<F>, void> {
    return this.#pool.map('default', items, options) as AsyncGenerator<ResultOf<F>, void>;
  }

  /** See {@link Pool.submit}. */
  submit(items: Items<ArgumentsOf<F>[0]>, options?: Unbatched<PoolSubmitOptions>): Promise<Job<ResultOf<F>>>;
  /** Like the other form, but the function gets arrays of items. */
  submit(items: BatchItemsOf<F>, options: PoolSubmitOptions & BatchOption): Promise<BatchJobOf<F>>;
  submit(items: Items<unknown>, options?: PoolSubmitOptions): Promise<Job> {
    return this.#pool.submit('default', items, options);
  }

  /** See {@link Pool.with}. */
  with(options: PoolCallOptions): FunctionPool<F> {
    return new FunctionPool(this.#pool.with(options));
  }

  /** See {@link Pool.close}. */
  close(options?: CloseOptions): Promise<void> {
    return this.#pool.close(options);
  }
}
