import type { BundleCache, BundleLease } from '@das/bundles';
import { type JobId, succeeds } from '@das/kernel';

/** Bundles that a node keeps only as long as their jobs. A bundle is deleted when its last job and its last worker have ended. */
export class JobBundles {
  readonly #held = new Map<JobId, Promise<BundleLease>>();
  #deleting: Promise<unknown> = Promise.resolve();

  /** Nothing else may use `cache`. */
  constructor(private readonly cache: BundleCache) {}

  /** Fetches a bundle, and keeps it until {@link forget}. @throws the errors of {@link BundleCache.lease}. */
  async hold(job: JobId, digest: string): Promise<void> {
    const leasing = this.#held.get(job) ?? this.lease(digest);
    this.#held.set(job, leasing);
    await leasing.catch((error: unknown) => {
      if (this.#held.get(job) === leasing) this.#held.delete(job);
      throw error;
    });
  }

  /** Returns a bundle for a worker. @throws the errors of {@link BundleCache.lease}. */
  async lease(digest: string): Promise<BundleLease> {
    const lease = await this.cache.lease(digest);
    const release = (): void => {
      lease.release();
      this.#deleting = this.#deleting.then(() => succeeds(this.cache.deleteUnused()));
    };
    return { ...lease, release };
  }

  /** Releases the bundle of a job, if it has one. Never rejects. */
  async forget(job: JobId): Promise<void> {
    const leasing = this.#held.get(job);
    this.#held.delete(job);
    if (leasing !== undefined) await succeeds(leasing.then(({ release }) => release()));
  }

  /** Must be called when all workers have exited. Resolves when the bundles are deleted. */
  async close(): Promise<void> {
    await Promise.all([...this.#held.keys()].map((job) => this.forget(job)));
    await this.#deleting;
  }
}
