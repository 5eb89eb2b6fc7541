import type { JobSpec } from '@das/contracts';
import type { Clock, JobId } from '@das/kernel';
import type { ExtentCache } from '../remote/extent-cache.js';
import type { FileLink } from '../remote/file-link.js';
import { listItemPaths } from '../remote/item-paths.js';
import { prefetchInputs } from '../remote/prefetch/inputs.js';
import { Profiles } from '../remote/prefetch/profiles.js';
import { RemoteJob } from '../remote/remote-job.js';
import { createRefusal } from './manifest-checker.js';

export interface RemoteJobsContext {
  readonly clock: Clock;
  readonly createLink: (spec: JobSpec) => FileLink;
  readonly openCache: () => Promise<ExtentCache>;
  readonly onForgotten: (job: JobId) => void;
}

/** The end of a job can go unnoticed. So a node forgets a job that has had no part and no worker here for this time (ms). */
const idleMsMax = 60_000;

/** The jobs that this node runs remotely, with or without a mount. */
export class RemoteJobs {
  readonly #jobs = new Map<JobId, RemoteJob>();
  readonly #profiles = new Profiles();
  #deleting = Promise.resolve();
  #cache: Promise<ExtentCache> | undefined;

  constructor(private readonly context: RemoteJobsContext) {}

  /** Returns the job for a part that begins. @throws NodeIncompatibleError if the cache cannot be opened. */
  async open(spec: JobSpec): Promise<RemoteJob> {
    const { clock, createLink } = this.context;
    const shared = { cache: await this.#openCache(), profiles: this.#profiles, owner: spec.owner ?? '' };
    const job = this.#jobs.get(spec.job) ?? new RemoteJob({ ...shared, clock, link: createLink(spec) });
    this.#jobs.set(spec.job, job);
    job.idleSince = undefined;
    return job;
  }

  /** Fetches the inputs of a part that waits for its slot, until `signal` aborts. Does nothing before the first part of the job has begun. */
  prefetch(spec: JobSpec, items: Uint8Array, signal: AbortSignal): void {
    const job = this.#jobs.get(spec.job);
    if (job?.settings !== undefined) prefetchInputs(job, listItemPaths(items, job.settings.folder, spec.input), signal);
  }

  /** Drops the variables of a job that has ended, and its files other than software. */
  forget(job: JobId): void {
    this.#deleting = Promise.all([this.#deleting, this.#jobs.get(job)?.close()]).then(() => undefined);
    this.#jobs.delete(job);
    this.context.onForgotten(job);
  }

  /** Must be called regularly for a job that has no part and no worker here. Returns whether the node still has data of it. */
  keepIdle(id: JobId): boolean {
    const job = this.#jobs.get(id);
    const now = this.context.clock.monotonic();
    if (job !== undefined && now - (job.idleSince ??= now) >= idleMsMax) this.forget(id);
    return this.#jobs.has(id);
  }

  /** Closes all streams at once. Resolves when the files are deleted. */
  async close(): Promise<void> {
    for (const job of this.#jobs.keys()) this.forget(job);
    await this.#deleting;
  }

  #openCache(): Promise<ExtentCache> {
    return (this.#cache ??= this.context.openCache().catch(({ code }: NodeJS.ErrnoException) => {
      this.#cache = undefined;
      throw createRefusal(`it cannot open its cache (${code})`, 'Make room on its disk');
    }));
  }
}
