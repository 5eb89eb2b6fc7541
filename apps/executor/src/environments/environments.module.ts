import { Module } from '@nestjs/common';
import { OutputModule } from '../output/output.module.js';
import { WorkersModule } from '../workers/workers.module.js';
import { EnvironmentsService } from './environments.service.js';
import { Sandboxes } from './sandboxes.js';

/** Decides where an attempt runs. */
@Module({
  imports: [OutputModule, WorkersModule],
  providers: [EnvironmentsService, Sandboxes],
  exports: [EnvironmentsService, Sandboxes],
})
export class EnvironmentsModule {}
