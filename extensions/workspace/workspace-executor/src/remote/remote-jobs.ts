import { resolve } from 'node:path';
import type { JobSpec } from '@das/contracts';
import type { Clock, JobId, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, NODE_ID } from '@das/platform';
import { NodeIncompatibleError } from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';
import { ApiRoutes, RendezvousDialer } from './dialer.js';
import { ExtentCache } from './extent-cache.js';
import { FileLink } from './file-link.js';
import { listItemPaths } from './item-paths.js';
import { prefetchInputs } from './prefetch/inputs.js';
import { Profiles } from './prefetch/profiles.js';
import { RemoteJob } from './remote-job.js';

/** The end of a job can go unnoticed. So a node forgets a job that has had no part and no worker here for this time (ms). */
const idleMsMax = 60_000;
/** Size above which the cache deletes the least recently used extents. No sandbox shows its folder. */
const cacheBytesMax = 8 * 1024 ** 3;

/** The jobs that this node runs remotely, with or without a mount. */
@Injectable()
export class RemoteJobs {
  readonly #jobs = new Map<JobId, RemoteJob>();
  readonly #profiles = new Profiles();
  readonly #routes: ApiRoutes;
  #deleting = Promise.resolve();
  #cache: Promise<ExtentCache> | undefined;
  #onForgotten: ((job: JobId) => void) | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly settings: CommonSettings,
  ) {
    this.#routes = new ApiRoutes(settings.DAS_JOINED_URLS?.split(',') ?? [], settings.DAS_TUNNEL_FOLDER);
  }

  /** Sets the function that is called when the node forgets a job. */
  watch(onForgotten: (job: JobId) => void): void {
    this.#onForgotten = onForgotten;
  }

  /** Returns the job for a part that begins. @throws NodeIncompatibleError if the cache cannot be opened. */
  async open(spec: JobSpec): Promise<RemoteJob> {
    const shared = { cache: await this.#getCache(), profiles: this.#profiles, owner: spec.owner ?? '' };
    const createLink = () => new FileLink(new RendezvousDialer(this.bus, this.#routes, spec), this.clock);
    const job = this.#jobs.get(spec.job) ?? new RemoteJob({ ...shared, clock: this.clock, link: createLink() });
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
    this.#onForgotten?.(job);
  }

  /** Must be called regularly for a job that has no part and no worker here. Returns whether the node still has data of it. */
  keepIdle(id: JobId): boolean {
    const job = this.#jobs.get(id);
    const now = this.clock.monotonic();
    if (job !== undefined && now - (job.idleSince ??= now) >= idleMsMax) this.forget(id);
    return this.#jobs.has(id);
  }

  /** Closes all streams at once. Resolves when the files are deleted. */
  async close(): Promise<void> {
    for (const job of this.#jobs.keys()) this.forget(job);
    await this.#deleting;
  }

  #openCache(): Promise<ExtentCache> {
    const folder = resolve(this.settings.DAS_HOME, 'remote-cache', this.node);
    return ExtentCache.open(folder, cacheBytesMax, this.clock);
  }

  /** The first remote part opens the cache, because most nodes never need it. */
  #getCache(): Promise<ExtentCache> {
    return (this.#cache ??= this.#openCache().catch(({ code }: NodeJS.ErrnoException) => {
      this.#cache = undefined;
      throw new NodeIncompatibleError(
        'WORKSPACE_UNAVAILABLE',
        `it cannot open its cache (${code})`,
        'Make room on its disk',
      );
    }));
  }
}
