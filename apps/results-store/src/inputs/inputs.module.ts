import { Module } from '@nestjs/common';
import { InputsController } from './inputs.controller.js';
import { InputsRepository } from './inputs.repository.js';
import { ItemsRepository } from './items.repository.js';

/** The items and scripts of jobs. */
@Module({
  controllers: [InputsController],
  providers: [InputsRepository, ItemsRepository],
})
export class InputsModule {}
