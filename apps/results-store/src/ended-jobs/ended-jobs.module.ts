import { Module } from '@nestjs/common';
import { EndedJobsController } from './ended-jobs.controller.js';
import { EndedJobsRepository } from './ended-jobs.repository.js';

/** The stream of each user's ended jobs (ADR 146). */
@Module({
  controllers: [EndedJobsController],
  providers: [EndedJobsRepository],
  exports: [EndedJobsRepository],
})
export class EndedJobsModule {}
