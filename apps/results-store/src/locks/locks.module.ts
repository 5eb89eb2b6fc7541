import { Module } from '@nestjs/common';
import { LocksController } from './locks.controller.js';
import { LocksRepository } from './locks.repository.js';

/** The locks of users. */
@Module({
  controllers: [LocksController],
  providers: [LocksRepository],
  exports: [LocksRepository],
})
export class LocksModule {}
