import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { JobsModule } from '../jobs/jobs.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { History } from './live/history.js';
import { LiveState } from './live/live-state.js';
import { LiveController } from './live/live.controller.js';
import { DashboardFiles } from './dashboard-files.js';
import { DashboardController } from './dashboard.controller.js';
import { Timelines } from './timeline/timelines.js';

/** The web page and the data that it shows. */
@Module({
  imports: [SharedModule, JobsModule, ClusterModule],
  controllers: [DashboardController, LiveController],
  providers: [DashboardFiles, LiveState, History, Timelines],
})
export class DashboardModule {}
