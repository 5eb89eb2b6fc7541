import { Module } from '@nestjs/common';
import { AttemptsRepository } from './attempts.repository.js';
import { CommitsService } from './commits.service.js';
import { PartsController } from './parts.controller.js';
import { PartsRepository } from './parts.repository.js';
import { PlansRepository } from './plans.repository.js';
import { StagedOutputRepository } from './staged-output.repository.js';
import { TimelineRepository } from './timeline.repository.js';

/** The parts of jobs, and their attempts. */
@Module({
  controllers: [PartsController],
  providers: [
    CommitsService,
    PlansRepository,
    PartsRepository,
    AttemptsRepository,
    TimelineRepository,
    StagedOutputRepository,
  ],
})
export class PartsModule {}
