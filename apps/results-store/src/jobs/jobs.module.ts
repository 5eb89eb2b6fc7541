import { Module } from '@nestjs/common';
import { JobCreationRepository } from './job-creation.repository.js';
import { JobSearchRepository } from './job-search.repository.js';
import { JobsController } from './jobs.controller.js';
import { JobsRepository } from './jobs.repository.js';

/** Jobs, from their submission to their end. */
@Module({
  controllers: [JobsController],
  providers: [JobsRepository, JobCreationRepository, JobSearchRepository],
  exports: [JobsRepository, JobSearchRepository],
})
export class JobsModule {}
