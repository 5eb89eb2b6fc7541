import { Module } from '@nestjs/common';
import { AttemptsRepository } from './attempts.repository.js';
import { CommitsRepository } from './commits.repository.js';
import { PartsController } from './parts.controller.js';
import { PartsRepository } from './parts.repository.js';
import { PlansRepository } from './plans.repository.js';
import { StagedOutputRepository } from './staged-output.repository.js';
import { TimelineRepository } from './timeline.repository.js';

/** The parts of jobs, and their attempts. */
@Module({
  controllers: [PartsController],
  providers: [
    CommitsRepository,
    PlansRepository,
    PartsRepository,
    AttemptsRepository,
    TimelineRepository,
    StagedOutputRepository,
  ],
})
export class PartsModule {}
