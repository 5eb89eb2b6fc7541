import { Module } from '@nestjs/common';
import { VariablesService } from './variables.service.js';
import { WorkersController } from './workers.controller.js';
import { WorkersService } from './workers.service.js';

/** The processes that run scripts, with their sandbox and their limits. */
@Module({
  controllers: [WorkersController],
  providers: [VariablesService, WorkersService],
  exports: [VariablesService, WorkersService],
})
export class WorkersModule {}
