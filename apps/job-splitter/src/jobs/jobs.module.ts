import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { ObjectsModule } from '../objects/objects.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { FailuresService } from './failures.service.js';
import { JobSignalsService } from './job-signals.service.js';
import { JobLeasesService } from './job-leases.service.js';
import { JobsService } from './jobs.service.js';
import { FilesController } from './results/files.controller.js';
import { FollowResultsService } from './results/follow-results.service.js';
import { ItemOutputsService } from './results/item-outputs.service.js';
import { JobFilesService } from './results/job-files.service.js';
import { ProblemsService } from './problems.service.js';
import { OutcomesController } from './results/outcomes.controller.js';
import { OutcomesService } from './results/outcomes.service.js';
import { PartialResultsService } from './results/partial-results.service.js';
import { ResultsService } from './results/results.service.js';
import { UnorderedResultsService } from './results/unordered-results.service.js';
import { CommandOutputService } from './streams/command-output.service.js';
import { ConsumerGroupsController } from './streams/consumer-groups.controller.js';
import { SetAsideJobsController } from './streams/set-aside-jobs.controller.js';
import { EndedJobsController } from './streams/ended-jobs.controller.js';
import { EventsController } from './streams/events.controller.js';
import { JobStreamService } from './streams/job-stream.service.js';
import { OutputController } from './streams/output.controller.js';
import { WaitingReasonsService } from './waiting-reasons.service.js';
import { JobsController } from './jobs.controller.js';
import { ResultsController } from './results/results.controller.js';
import { RowsController } from './results/rows.controller.js';
import { RunningController } from './running/running.controller.js';

const services = [
  JobsService,
  JobLeasesService,
  JobSignalsService,
  WaitingReasonsService,
  ResultsService,
  OutcomesService,
  ProblemsService,
  PartialResultsService,
  JobFilesService,
  CommandOutputService,
  ItemOutputsService,
];

/** Existing jobs: their state, results, files, events and logs. */
@Module({
  imports: [SharedModule, ClusterModule, ObjectsModule],
  controllers: [
    JobsController,
    ResultsController,
    OutcomesController,
    RowsController,
    FilesController,
    EventsController,
    EndedJobsController,
    ConsumerGroupsController,
    SetAsideJobsController,
    OutputController,
    RunningController,
  ],
  providers: [...services, FollowResultsService, UnorderedResultsService, FailuresService, JobStreamService],
  exports: services,
})
export class JobsModule {}
