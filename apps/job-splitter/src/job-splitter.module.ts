import { Module } from '@nestjs/common';
import { ApiModule, UnknownRouteModule } from '@das/api';
import { FileRelayModule } from './api/file-relay.module.js';
import { SubmissionModule } from './api/submission.module.js';
import { LeaderModule } from './leader/leader.module.js';

/** The API, the submission of jobs, and the scheduler that runs while this node is the leader. */
@Module({ imports: [ApiModule, SubmissionModule, FileRelayModule, LeaderModule, UnknownRouteModule] })
export class JobSplitterModule {}
