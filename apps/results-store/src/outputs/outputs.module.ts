import { Module } from '@nestjs/common';
import { CommandOutputRepository } from './command-output.repository.js';
import { OutcomesRepository } from './outcomes.repository.js';
import { OutputsController } from './outputs.controller.js';
import { OutputsRepository } from './outputs.repository.js';

/** The results of jobs, and the output of commands. */
@Module({
  controllers: [OutputsController],
  providers: [OutcomesRepository, OutputsRepository, CommandOutputRepository],
})
export class OutputsModule {}
