import { Module } from '@nestjs/common';
import { NodesController } from './nodes.controller.js';
import { NodesRepository } from './nodes.repository.js';
import { RolesService } from './roles.service.js';

/** The list of nodes. */
@Module({
  controllers: [NodesController],
  providers: [NodesRepository, RolesService],
  exports: [NodesRepository, RolesService],
})
export class NodesModule {}
