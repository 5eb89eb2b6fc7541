import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { Rendezvous } from './rendezvous.js';
import { StreamGate } from './stream-gate.js';
import { RendezvousController } from './rendezvous.controller.js';

/** Connects the nodes that run a job remotely with the file service of its submitter. */
@Module({
  imports: [SharedModule, ClusterModule],
  controllers: [RendezvousController],
  providers: [Rendezvous, StreamGate],
})
export class RendezvousModule {}
