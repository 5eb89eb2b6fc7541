import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { FileRelay } from './file-relay.js';
import { StreamGate } from './stream-gate.js';
import { FileRelayController } from './file-relay.controller.js';

/** Connects the nodes that run a job on a copy with the file service of its submitter. */
@Module({
  imports: [SharedModule, ClusterModule],
  controllers: [FileRelayController],
  providers: [FileRelay, StreamGate],
})
export class FileRelayModule {}
