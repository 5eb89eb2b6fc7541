import { Module } from '@nestjs/common';
import { ApiModule } from './api/api.module.js';
import { UnknownRouteModule } from './operations/unknown-route.module.js';
import { LeaderModule } from './leader/leader.module.js';

/** The API, and the scheduler that runs while this node is the leader. */
@Module({ imports: [ApiModule, LeaderModule, UnknownRouteModule] })
export class JobSplitterModule {}
