import type { BodyOf, jobEnded } from '@das/contracts';
import { ExecutorExtension } from '@das/environments';
import type { JobId } from '@das/kernel';
import { Injectable, Optional } from '@nestjs/common';
import { BundleCaches } from '../code/bundle-caches.js';
import { WorkersService } from '../workers/workers.service.js';

/** Releases what a node keeps between the parts of a job: idle workers, the bundle, and the data of the extension. */
@Injectable()
export class JobRetentionService {
  constructor(
    private readonly workers: WorkersService,
    private readonly bundles: BundleCaches,
    @Optional() private readonly extension?: ExecutorExtension,
  ) {}

  /** Returns whether a part of the job can start here without the leader. */
  isWarmFor(job: JobId): boolean {
    return this.workers.pools.hasIdle(job) && this.extension?.needsLeader(job) !== true;
  }

  /** Must be called regularly for a job that has no attempt here. Returns whether the node has now forgotten the job. */
  releaseIfUnused(job: JobId): boolean {
    if (this.workers.pools.hasIdle(job) || this.extension?.keepIdle(job) === true) return false;
    void this.bundles.ofJobs.forget(job);
    return true;
  }

  releaseEnded({ job, belowGeneration, state }: BodyOf<typeof jobEnded>): void {
    this.workers.pools.endJob(job, belowGeneration, state === 'cancelled');
    this.extension?.endJob(job);
    void this.bundles.ofJobs.forget(job);
  }
}
