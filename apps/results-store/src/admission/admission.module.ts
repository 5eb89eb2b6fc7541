import { Module } from '@nestjs/common';
import { AccessModule } from '../access/access.module.js';
import { NodesModule } from '../nodes/nodes.module.js';
import { AdmissionController } from './admission.controller.js';
import { AdmissionService } from './admission.service.js';

/** The credentials of nodes. Only a node with DAS_AUTHORITY has this module. */
@Module({
  imports: [AccessModule, NodesModule],
  controllers: [AdmissionController],
  providers: [AdmissionService],
})
export class AdmissionModule {}
