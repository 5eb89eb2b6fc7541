import { Module } from '@nestjs/common';
import { EndedJobsModule } from '../ended-jobs/ended-jobs.module.js';
import { EventsModule } from '../events/events.module.js';
import { JobsModule } from '../jobs/jobs.module.js';
import { LocksModule } from '../locks/locks.module.js';
import { MetricsModule } from '../metrics/metrics.module.js';
import { ObjectStorageModule } from '../objects/object-storage.module.js';
import { PoliciesModule } from '../policies/policies.module.js';
import { RetentionTimerService } from './retention-timer.service.js';
import { RetentionController } from './retention.controller.js';
import { RetentionRepository } from './retention.repository.js';
import { RetentionService } from './retention.service.js';

/** Deletion, on request and after the retention period. */
@Module({
  imports: [EndedJobsModule, EventsModule, JobsModule, LocksModule, MetricsModule, ObjectStorageModule, PoliciesModule],
  controllers: [RetentionController],
  providers: [RetentionRepository, RetentionService, RetentionTimerService],
})
export class RetentionModule {}
