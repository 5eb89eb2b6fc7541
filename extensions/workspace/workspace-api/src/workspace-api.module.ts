import { ApiModule, SubmissionRules } from '@das/app-job-splitter/extension';
import { SchedulerExtension } from '@das/scheduler';
import { workspaceScheduler } from '@das/workspace-scheduler';
import { Global, Module } from '@nestjs/common';
import { RendezvousController } from './rendezvous/rendezvous.controller.js';
import { RendezvousService } from './rendezvous/rendezvous.service.js';
import { StreamGateService } from './rendezvous/stream-gate.service.js';
import { SeriesPlannerService } from './series/series-planner.service.js';
import { WorkspaceRules } from './submission/workspace-rules.js';

/** Lets the job-splitter accept and schedule workspace jobs, and connects their remote nodes with the file service of the submitter. */
@Global()
@Module({
  imports: [ApiModule],
  controllers: [RendezvousController],
  providers: [
    RendezvousService,
    StreamGateService,
    SeriesPlannerService,
    { provide: SubmissionRules, useClass: WorkspaceRules },
    { provide: SchedulerExtension, useValue: workspaceScheduler },
  ],
  exports: [SubmissionRules, SchedulerExtension],
})
export class WorkspaceApiModule {}
