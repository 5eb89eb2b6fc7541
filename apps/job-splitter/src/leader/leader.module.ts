import { Module } from '@nestjs/common';
import { ApiModule } from '../api/api.module.js';
import { LeaderSettings } from './leader.config.js';
import { LeaderService } from './leader.service.js';

/** Runs the scheduler while this node is the leader. */
@Module({ imports: [ApiModule], providers: [LeaderSettings, LeaderService] })
export class LeaderModule {}
