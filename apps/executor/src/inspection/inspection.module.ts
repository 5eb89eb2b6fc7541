import { Module } from '@nestjs/common';
import { CodeModule } from '../code/code.module.js';
import { EnvironmentsModule } from '../environments/environments.module.js';
import { StoreModule } from '../store/store.module.js';
import { WorkersModule } from '../workers/workers.module.js';
import { InspectionController } from './inspection.controller.js';
import { InspectionService } from './inspection.service.js';

/** Parses scripts for the API, which has no interpreters, before a job is created. */
@Module({
  imports: [CodeModule, EnvironmentsModule, StoreModule, WorkersModule],
  controllers: [InspectionController],
  providers: [InspectionService],
})
export class InspectionModule {}
