import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { JobsModule } from '../jobs/jobs.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { HistoryService } from './live/history.service.js';
import { LiveStateService } from './live/live-state.service.js';
import { LiveController } from './live/live.controller.js';
import { DashboardFilesService } from './dashboard-files.service.js';
import { DashboardController } from './dashboard.controller.js';
import { TimelinesService } from './timeline/timelines.service.js';

/** The web page and the data that it shows. */
@Module({
  imports: [SharedModule, JobsModule, ClusterModule],
  controllers: [DashboardController, LiveController],
  providers: [DashboardFilesService, LiveStateService, HistoryService, TimelinesService],
})
export class DashboardModule {}
