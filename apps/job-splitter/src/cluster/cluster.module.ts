import { Module } from '@nestjs/common';
import { READINESS, type Readiness } from '@das/platform';
import { SharedModule } from '../shared/shared.module.js';
import { ClusterController } from './cluster.controller.js';
import { ClusterService } from './cluster.service.js';
import { GossipKeyRotationService } from './gossip-key-rotation.service.js';
import { JoiningController } from './joining.controller.js';
import { MissingServicesService } from './missing-services.service.js';
import { ServersController } from './servers.controller.js';
import { PoliciesController } from './policies.controller.js';
import { ProcessController } from './process.controller.js';
import { NodesService } from './nodes.service.js';
import { RestAddressService } from './rest-address.service.js';

/** Nodes, members, gossip keys, and the health of this process. */
@Module({
  imports: [SharedModule],
  controllers: [ClusterController, JoiningController, PoliciesController, ProcessController, ServersController],
  providers: [
    ClusterService,
    MissingServicesService,
    NodesService,
    GossipKeyRotationService,
    RestAddressService,
    { provide: READINESS, useFactory: createReadiness, inject: [ClusterService] },
  ],
  exports: [ClusterService, MissingServicesService, NodesService, RestAddressService],
})
export class ClusterModule {}

function createReadiness(cluster: ClusterService): Readiness {
  return () => cluster.checkReadiness();
}
