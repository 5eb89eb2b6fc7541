import type { BodyOf, jobEnded } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { Flusher } from '@das/local-workspaces';
import { Injectable } from '@nestjs/common';
import { BundleCaches } from '../code/bundle-caches.js';
import { RemoteJobs } from '../remote/remote-jobs.js';
import { WorkersService } from '../workers/workers.service.js';

/** Releases what a node keeps between the parts of a job: idle workers, remote files and the bundle. */
@Injectable()
export class JobRetentionService {
  constructor(
    private readonly workers: WorkersService,
    private readonly remoteJobs: RemoteJobs,
    private readonly bundles: BundleCaches,
    private readonly flusher: Flusher,
  ) {}

  hasIdleWorker(job: JobId): boolean {
    return this.workers.pools.hasIdle(job);
  }

  /** Must be called regularly for a job that has no attempt here. Returns whether the node has now forgotten the job. */
  releaseIfUnused(job: JobId): boolean {
    if (this.hasIdleWorker(job) || this.remoteJobs.keepIdle(job)) return false;
    void this.bundles.ofJobs.forget(job);
    return true;
  }

  releaseEnded({ job, belowGeneration, state }: BodyOf<typeof jobEnded>): void {
    this.workers.pools.endJob(job, belowGeneration, state === 'cancelled');
    this.remoteJobs.forget(job);
    this.flusher.flushSoon();
    void this.bundles.ofJobs.forget(job);
  }
}
