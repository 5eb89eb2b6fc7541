import { Module } from '@nestjs/common';
import { ObjectsModule } from '../objects/objects.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { Failures } from './failures.js';
import { JobSignals } from './job-end-signals.js';
import { JobLeases } from './job-leases.js';
import { Jobs } from './jobs.js';
import { FilesController } from './results/files.controller.js';
import { FollowResults } from './results/follow-results.js';
import { ItemOutputs } from './results/item-outputs.js';
import { JobFiles } from './results/job-files.js';
import { PartialResults } from './results/partial-results.js';
import { Results } from './results/results.js';
import { UnorderedResults } from './results/unordered-results.js';
import { CommandOutput } from './streams/command-output.js';
import { EventsController } from './streams/events.controller.js';
import { JobStream } from './streams/job-stream.js';
import { OutputController } from './streams/output.controller.js';
import { WaitingReasons } from './waiting-reasons.js';
import { JobsController } from './jobs.controller.js';
import { ResultsController } from './results/results.controller.js';
import { RowsController } from './results/rows.controller.js';
import { RunningController } from './running/running.controller.js';

const services = [
  Jobs,
  JobLeases,
  JobSignals,
  WaitingReasons,
  Results,
  PartialResults,
  JobFiles,
  CommandOutput,
  ItemOutputs,
];

/** Existing jobs: their state, results, files, events and logs. */
@Module({
  imports: [SharedModule, ObjectsModule],
  controllers: [
    JobsController,
    ResultsController,
    RowsController,
    FilesController,
    EventsController,
    OutputController,
    RunningController,
  ],
  providers: [...services, FollowResults, UnorderedResults, Failures, JobStream],
  exports: services,
})
export class JobsModule {}
