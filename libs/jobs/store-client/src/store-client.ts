import {
  type CommitRequest,
  Fault,
  type JobCounts,
  type JobRecord,
  type Operation,
  type ReplyOf,
  commitPart,
  createJob,
  getJob,
  jobIdSchema,
  limits,
  listJobs,
  putObjectPage,
  readItems,
  readObjectPage,
  requireReadable,
} from '@das/contracts';
import { type Clock, type JobId, withTimeout } from '@das/kernel';
import type { ServiceBus, TypedReply } from '@das/messaging';
import { RequestWindow } from './request-window.js';
import { StoppedError, isTransient, retry } from './retry.js';

export interface JobWithCounts {
  readonly record: JobRecord;
  readonly counts: JobCounts | undefined;
}

/** One page of 1 MiB occupies a slow link for seconds. NATS drops a client for which 64 MB wait. */
const pageWindow = { first: 1, max: 32 };

/** Sends requests to the results-store, and repeats them while the store is unavailable. */
export class StoreClient {
  /** Each part needs these requests, so their number grows with the slots of the cluster. */
  readonly #windows: ReadonlyMap<string, RequestWindow>;

  /** @param timeoutMs the timeout of one request. It must be long enough for the bus to repeat a lost message. */
  constructor(
    private readonly bus: ServiceBus,
    private readonly clock: Clock,
    private readonly timeoutMs = 10_000,
  ) {
    this.#windows = new Map([
      ...[readItems, commitPart].map(({ name }) => [name, new RequestWindow(clock)] as const),
      ...[readObjectPage, putObjectPage].map(({ name }) => [name, new RequestWindow(clock, pageWindow)] as const),
    ]);
  }

  /**
   * Sends one request. Reads of items, commits and pages take turns while replies are slow, and are not sent if `signal` is aborted until then.
   * @throws the store's faults. After a transient fault, it is unknown whether the store has performed the request. The request can then be
   * repeated.
   */
  ask<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    raw?: Uint8Array,
    signal?: AbortSignal,
  ): Promise<TypedReply<Reply>> {
    const isBatched = isOfSmallJob(operation, body, raw);
    const options = { timeoutMs: this.timeoutMs, ...(raw && { raw }), ...(isBatched && { isBatched }) };
    const window = this.#windows.get(operation.name);
    if (window === undefined || isBatched) return this.bus.request(operation, body, options);
    return window.run((tryMs) =>
      signal?.aborted ? Promise.reject(new StoppedError()) : this.bus.request(operation, body, { ...options, tryMs }),
    );
  }

  /** Like {@link ask}, but returns undefined if the store is unavailable or did not reply. */
  async tryAsk<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    raw?: Uint8Array,
  ): Promise<TypedReply<Reply> | undefined> {
    try {
      return await this.ask(operation, body, raw);
    } catch (error) {
      if (!isTransient(error)) throw error;
      return undefined;
    }
  }

  /**
   * Repeats the request until the store replies, for callers that must not lose their work. Calls `onFailed` after each failed request.
   * @throws StoppedError if `signal` is aborted; Fault for a permanent error; an error of `onFailed`.
   */
  askUntilReply<Request, Reply>(
    operation: Operation<Request, Reply>,
    body: Request,
    signal: AbortSignal,
    raw?: Uint8Array,
    onFailed?: (fault: Fault) => void,
  ): Promise<TypedReply<Reply>> {
    return retry(this.clock, { signal, onFailed }, () => this.ask(operation, body, raw, signal));
  }

  /**
   * Repeats `request` while the store is unavailable, for callers that have a deadline. Ends after `forMs`, even if the last request has no
   * reply yet.
   * @throws a permanent fault, immediately; the last fault after `forMs`; REQUEST_TIMEOUT if no request had a reply.
   */
  retry<T>(forMs: number, request: () => Promise<T>): Promise<T> {
    let last: Fault | undefined;
    const reply = retry(this.clock, { forMs, onFailed: (fault) => (last = fault) }, request);
    return withTimeout(this.clock, forMs, reply, () => {
      throw last ?? new Fault('REQUEST_TIMEOUT', `the store did not reply within ${forMs / 1_000} s`);
    });
  }

  /**
   * Returns a job with its counts. `id` is the ID of a job, or `last` for the newest job.
   * @throws Fault JOB_NOT_FOUND; JOB_UNREADABLE.
   */
  async readJob(id: string): Promise<JobWithCounts> {
    const { record, counts } = await this.readJobOrPlaceholder(id);
    return { record: requireReadable(record), counts };
  }

  /** Like {@link readJob}, but also returns an unreadable job. Only display the result. */
  async readJobOrPlaceholder(
    id: string,
    more: { readonly withNodeStatistics?: boolean } = {},
  ): Promise<JobWithCounts & Pick<ReplyOf<typeof getJob>, 'nodeStatistics'>> {
    const job = await this.resolve(id);
    const { body } = await this.ask(getJob, { job, ...more });
    if (body.job === undefined) throw createUnknownJobFault(id);
    return {
      record: body.job,
      counts: body.counts,
      ...(body.nodeStatistics && { nodeStatistics: body.nodeStatistics }),
    };
  }

  /**
   * Returns the ID of a job. `id` is this ID, or `last` for the newest job that matches `filter`.
   * @throws Fault JOB_NOT_FOUND.
   */
  async resolve(id: string, filter: { readonly once?: boolean; readonly owner?: string } = {}): Promise<JobId> {
    if (id !== 'last') {
      const parsed = jobIdSchema.safeParse(id);
      if (!parsed.success) throw createUnknownJobFault(id);
      return parsed.data;
    }
    const { body } = await this.ask(listJobs, { ...filter, limit: 1 });
    const newest = body.jobs[0];
    if (newest === undefined)
      throw new Fault('JOB_NOT_FOUND', 'there are no jobs yet', { hint: 'start one with das run SCRIPT' });
    return newest.spec.job;
  }
}

/** The requests that begin and end small jobs share their messages, so they need not take turns. */
function isOfSmallJob<Request>({ name }: Operation<Request, unknown>, body: Request, raw?: Uint8Array): boolean {
  if (name === createJob.name) return true;
  const hasPlace = name === commitPart.name && (body as CommitRequest).hasPlace === true;
  return hasPlace && (raw?.length ?? 0) <= limits.inlineCharsMax;
}

/** Returns the fault JOB_NOT_FOUND. */
export function createUnknownJobFault(id: string): Fault {
  return new Fault('JOB_NOT_FOUND', `job ${JSON.stringify(id.slice(0, 64))} does not exist`, {
    hint: 'run das jobs to list all jobs; ended jobs are deleted after the time that `das config get job-retention` shows, and the jobs of Python calls soon after their end',
  });
}
