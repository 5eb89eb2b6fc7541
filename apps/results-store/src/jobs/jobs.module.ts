import { Module } from '@nestjs/common';
import { JobCreationRepository } from './job-creation.repository.js';
import { JobSearchRepository } from './job-search.repository.js';
import { JobsController } from './jobs.controller.js';
import { JobsRepository } from './jobs.repository.js';
import { LeaderJobsRepository } from './leader-jobs.repository.js';
import { StartsRepository } from './starts.repository.js';

/** Jobs, from their submission to their end. */
@Module({
  controllers: [JobsController],
  providers: [JobsRepository, JobCreationRepository, JobSearchRepository, LeaderJobsRepository, StartsRepository],
  exports: [JobsRepository, JobSearchRepository, StartsRepository],
})
export class JobsModule {}
