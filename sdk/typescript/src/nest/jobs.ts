/* The object with which an application runs the methods of a provider as jobs. */
import { ProblemError } from '@das/api-client';
import { Inject, NotFoundException } from '@nestjs/common';
import { Das } from '../das.js';
import type { Job } from '../job.js';
import type { Submitter } from '../pool/caller.js';
import { readCallName } from '../pool/job-format.js';
import type { ArgumentsOf, BatchItemsOf, BatchJobOf, ResultOf } from '../pool/pool.js';
import type { BatchOption, Items, PoolSubmitOptions, Unbatched } from '../types.js';
import { checkJobName } from './job-filters.js';
import { joinCallName } from './provider-host.js';
import type { ProviderClass } from './remote.js';

/** The names of the methods that can be called with one item. */
export type JobMethod<T> = { [Key in keyof T]: T[Key] extends (item: never) => unknown ? Key : never }[keyof T] &
  string;

/** Runs the methods of a provider as jobs. The cluster stores each job with its code, so it continues without the application. */
export class Jobs<T> {
  readonly #provider: string;
  readonly #submitter: Submitter;
  readonly #das: Das;
  readonly #name: string | undefined;

  /** `name` is the option of the pool. @internal */
  constructor(provider: ProviderClass, submitter: Submitter, das: Das, name: string | undefined) {
    this.#provider = provider.name;
    this.#submitter = submitter;
    this.#das = das;
    this.#name = name;
  }

  /**
   * Starts a job that calls the method once for each item. Resolves when the cluster has stored all items. Without the option `name`, here
   * or in the pool, the job is named after the method, such as `Rows.save`.
   * @example const job = await this.jobs.submit('save', rows, { idempotencyKey: upload.id, metadata: { user: user.id } });
   * @throws the errors of `Pool.submit`; TypeError if `@OnJobEnded()` has this method as its `name`, but the job gets another name.
   */
  submit<Method extends JobMethod<T>>(
    method: Method,
    items: Items<ArgumentsOf<T[Method]>[0]>,
    options?: Unbatched<PoolSubmitOptions>,
  ): Promise<Job<ResultOf<T[Method]>>>;
  /** Like the other form, but the method gets arrays of items. */
  submit<Method extends JobMethod<T>>(
    method: Method,
    items: BatchItemsOf<T[Method]>,
    options: PoolSubmitOptions & BatchOption,
  ): Promise<BatchJobOf<T[Method]>>;
  async submit(method: string, items: Items<unknown>, options: PoolSubmitOptions = {}): Promise<Job> {
    const call = joinCallName(this.#provider, method);
    const name = options.name ?? this.#name ?? call;
    checkJobName(this.#das, { call, name, hasPoolName: options.name === undefined });
    return this.#submitter.submit(call, items, { ...options, name });
  }

  /**
   * Returns the job with this ID, which any replica may have submitted. The ID can come from a request, because only a job of this method
   * is found. Whether the sender of the request may see the job is for the application to decide, for example from its `metadata`.
   * For a job with `batchSize`, name the type of its results, as in `get<'save', number>('save', id)`.
   * @throws NotFoundException if the method has no such job; ProblemError, NoClusterError.
   */
  async get<Method extends JobMethod<T>, Result = ResultOf<T[Method]>>(
    method: Method,
    id: string,
  ): Promise<Job<Result>> {
    const status = isId(id) ? await this.#das.job(id).status().catch(ignoreMissing) : undefined;
    const facts = { isSandboxed: true, hasNetwork: status?.network, isPoolJob: true as const };
    // The cluster also accepts `last` for an ID, with which a stranger could find the job of someone else.
    if (status?.id === id && readCallName(status) === joinCallName(this.#provider, method))
      return Das.getConnection(this.#das).openJob(id, facts);
    throw new NotFoundException('There is no such job, or it has been deleted');
  }
}

/** A text such as `..` would change the address of the request. */
const isId = (id: unknown): boolean => typeof id === 'string' && /^[\w-]{1,64}$/.test(id);

function ignoreMissing(thrown: unknown): undefined {
  if (thrown instanceof ProblemError && thrown.problem.code === 'JOB_NOT_FOUND') return undefined;
  throw thrown;
}

const tokens = new WeakMap<ProviderClass, symbol>();

/** Returns the injection token of `Jobs<Provider>`, for `inject` of a factory, or to replace it in a test. */
export function getJobsToken(provider: ProviderClass): symbol {
  return tokens.getOrInsertComputed(provider, () => Symbol(`Jobs<${provider.name}> (see DasModule.registerPool)`));
}

/**
 * Injects an object that runs the methods of this provider as jobs. The module must import `DasModule.registerPool` for it.
 * @example constructor(@InjectJobs(Rows) private readonly jobs: Jobs<Rows>) {}
 */
export const InjectJobs = (provider: ProviderClass): PropertyDecorator & ParameterDecorator =>
  Inject(getJobsToken(provider));
