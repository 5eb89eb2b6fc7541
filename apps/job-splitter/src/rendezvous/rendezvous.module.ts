import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { RendezvousService } from './rendezvous.service.js';
import { StreamGateService } from './stream-gate.service.js';
import { RendezvousController } from './rendezvous.controller.js';

/** Connects the nodes that run a job remotely with the file service of its submitter. */
@Module({
  imports: [SharedModule, ClusterModule],
  controllers: [RendezvousController],
  providers: [RendezvousService, StreamGateService],
})
export class RendezvousModule {}
