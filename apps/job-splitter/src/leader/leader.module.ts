import { Module } from '@nestjs/common';
import { SharedModule } from '../shared/shared.module.js';
import { LeaderSettings } from './leader.config.js';
import { LeaderService } from './leader.service.js';

/** Runs the scheduler while this node is the leader. */
@Module({ imports: [SharedModule], providers: [LeaderSettings, LeaderService] })
export class LeaderModule {}
