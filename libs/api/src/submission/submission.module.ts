import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { JobsModule } from '../jobs/jobs.module.js';
import { ObjectsModule } from '../objects/objects.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { CodeBundles } from './code-bundles.js';
import { CodeInspector } from './code-inspector.js';
import { OpenJobs } from './input/open-jobs.js';
import { RunningUploads } from './input/running-uploads.js';
import { Uploads } from './input/uploads.js';
import { JobCreator } from './job-creator.js';
import { EarlierResults } from './reuse/earlier-results.js';
import { Reuser } from './reuse/reuser.js';
import { SeriesPlanner } from './series/series-planner.js';
import { JobVariables } from './job-variables.js';
import { Retrier, StoredSubmissions } from './retrier.js';
import { Scripts } from './scripts.js';
import { Submitter } from './submitter.js';
import { WorkerPrewarmer } from './worker-prewarmer.js';
import { OpenJobsController } from './open-jobs.controller.js';
import { SubmitController } from './submit.controller.js';
import { ScriptsController } from './scripts.controller.js';

/** Checks scripts, stores input, and creates jobs. */
@Module({
  imports: [SharedModule, ClusterModule, JobsModule, ObjectsModule],
  controllers: [OpenJobsController, ScriptsController, SubmitController],
  providers: [
    Scripts,
    CodeBundles,
    CodeInspector,
    RunningUploads,
    JobCreator,
    JobVariables,
    Uploads,
    OpenJobs,
    Submitter,
    StoredSubmissions,
    Retrier,
    EarlierResults,
    Reuser,
    SeriesPlanner,
    WorkerPrewarmer,
  ],
  exports: [Submitter],
})
export class SubmissionModule {}
