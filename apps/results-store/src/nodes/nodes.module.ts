import { Module } from '@nestjs/common';
import { NodesController } from './nodes.controller.js';
import { NodesRepository } from './nodes.repository.js';

/** The list of nodes. */
@Module({
  controllers: [NodesController],
  providers: [NodesRepository],
  exports: [NodesRepository],
})
export class NodesModule {}
