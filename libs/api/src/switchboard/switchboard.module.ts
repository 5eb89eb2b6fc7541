import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { Switchboard } from './switchboard.js';
import { StreamGate } from './stream-gate.js';
import { SwitchboardController } from './switchboard.controller.js';

/** Connects the nodes that run a job on a copy with the file service of its submitter. */
@Module({
  imports: [SharedModule, ClusterModule],
  controllers: [SwitchboardController],
  providers: [Switchboard, StreamGate],
})
export class SwitchboardModule {}
