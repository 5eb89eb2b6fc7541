import { Module } from '@nestjs/common';
import { READINESS, type Readiness } from '@das/platform';
import { SharedModule } from '../shared/shared.module.js';
import { ClusterController } from './cluster.controller.js';
import { Cluster } from './cluster.js';
import { GossipKeyRotation } from './gossip-key-rotation.js';
import { JoiningController } from './joining.controller.js';
import { ServersController } from './servers.controller.js';
import { PoliciesController } from './policies.controller.js';
import { ProcessController } from './process.controller.js';
import { Nodes } from './nodes.js';
import { RestAddress } from './rest-address.js';

/** Nodes, members, gossip keys, and the health of this process. */
@Module({
  imports: [SharedModule],
  controllers: [ClusterController, JoiningController, PoliciesController, ProcessController, ServersController],
  providers: [
    Cluster,
    Nodes,
    GossipKeyRotation,
    RestAddress,
    { provide: READINESS, useFactory: createReadiness, inject: [Cluster] },
  ],
  exports: [Cluster, Nodes, RestAddress],
})
export class ClusterModule {}

function createReadiness(cluster: Cluster): Readiness {
  return () => cluster.checkReadiness();
}
