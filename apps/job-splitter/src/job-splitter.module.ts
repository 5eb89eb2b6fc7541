import { Module } from '@nestjs/common';
import { ApiModule, UnknownRouteModule } from '@das/api';
import { LeaderModule } from './leader/leader.module.js';

/** The API, and the scheduler that runs while this node is the leader. */
@Module({ imports: [ApiModule, LeaderModule, UnknownRouteModule] })
export class JobSplitterModule {}
