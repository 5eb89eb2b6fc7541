import { Module } from '@nestjs/common';
import { ConsumerGroupsController } from './consumer-groups.controller.js';
import { ConsumerGroupsRepository } from './consumer-groups.repository.js';
import { EndedJobsController } from './ended-jobs.controller.js';
import { EndedJobsRepository } from './ended-jobs.repository.js';
import { SetAsideJobsController } from './set-aside-jobs.controller.js';
import { SetAsideJobsRepository } from './set-aside-jobs.repository.js';

/** The stream of each user's ended jobs, and its consumer groups (ADR 33). */
@Module({
  controllers: [EndedJobsController, ConsumerGroupsController, SetAsideJobsController],
  providers: [EndedJobsRepository, ConsumerGroupsRepository, SetAsideJobsRepository],
  exports: [EndedJobsRepository, ConsumerGroupsRepository, SetAsideJobsRepository],
})
export class EndedJobsModule {}
