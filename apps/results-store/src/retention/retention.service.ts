import type { JobId } from '@das/kernel';
import { Injectable } from '@nestjs/common';
import { ConsumerGroupsRepository } from '../ended-jobs/consumer-groups.repository.js';
import { EndedJobsRepository } from '../ended-jobs/ended-jobs.repository.js';
import { SetAsideJobsRepository } from '../ended-jobs/set-aside-jobs.repository.js';
import { EventsRepository } from '../events/events.repository.js';
import { JobSearchRepository } from '../jobs/job-search.repository.js';
import { StartsRepository } from '../jobs/starts.repository.js';
import { LocksRepository } from '../locks/locks.repository.js';
import { MetricsRepository } from '../metrics/metrics.repository.js';
import { RetentionRepository } from './retention.repository.js';

/** Deletes the expired data of all features. */
@Injectable()
export class RetentionService {
  constructor(
    private readonly retention: RetentionRepository,
    private readonly locks: LocksRepository,
    private readonly events: EventsRepository,
    private readonly endedJobs: EndedJobsRepository,
    private readonly groups: ConsumerGroupsRepository,
    private readonly setAside: SetAsideJobsRepository,
    private readonly metrics: MetricsRepository,
    private readonly search: JobSearchRepository,
    private readonly starts: StartsRepository,
  ) {}

  /**
   * Deletes ended jobs older than `keptMs`, abandoned uploads, unused code and objects, unused lock names, quotas and consumer groups, and old
   * events. Resolves with the deleted jobs when nothing is left to delete, or `stop` is aborted.
   */
  async deleteOld(keptMs: number, stop?: AbortSignal): Promise<JobId[]> {
    await this.locks.deleteIdleLocks(stop);
    await this.starts.deleteIdleQuotas();
    const deleted = await this.retention.deleteExpired(keptMs, stop);
    await this.retention.deleteUnusedObjects(stop);
    await this.events.deleteEventsOf(deleted, stop);
    await this.events.deleteOldEvents(stop);
    await this.endedJobs.deleteOldEnds(keptMs, stop);
    await this.groups.deleteUnusedGroups(keptMs);
    await this.setAside.deleteOrphans();
    // Without this, the increments would pile up in a cluster that Prometheus never reads.
    await this.metrics.updateMetrics();
    await this.search.mergeCounts();
    return deleted;
  }
}
