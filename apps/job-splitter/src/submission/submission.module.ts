import { Module } from '@nestjs/common';
import { ClusterModule } from '../cluster/cluster.module.js';
import { JobsModule } from '../jobs/jobs.module.js';
import { ObjectsModule } from '../objects/objects.module.js';
import { SharedModule } from '../shared/shared.module.js';
import { CodeBundlesService } from './code/code-bundles.service.js';
import { CodeInspectorService } from './code/code-inspector.service.js';
import { OpenJobsService } from './input/open-jobs.service.js';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { JobCreatorService } from './job-creator.service.js';
import { EarlierResultsService } from './reuse/earlier-results.service.js';
import { ReuserService } from './reuse/reuser.service.js';
import { JobVariablesService } from './job-variables.service.js';
import { ResubmissionService, StoredSubmissionsService } from './resubmission.service.js';
import { ScriptsService } from './code/scripts.service.js';
import { InputPreviewController } from './input-preview.controller.js';
import { InputReaderService } from './input-reader.service.js';
import { InputStorerService } from './input-storer.service.js';
import { NodeOffersService } from './nodes/node-offers.service.js';
import { SandboxRules } from './sandbox-rules.js';
import { ReferencesService } from './references.service.js';
import { SubmitterService } from './submitter.service.js';
import { WorkerPrewarmerService } from './worker-prewarmer.service.js';
import { OpenJobsController } from './open-jobs.controller.js';
import { SubmitBatchController } from './submit-batch.controller.js';
import { SubmitController } from './submit.controller.js';
import { ScriptsController } from './code/scripts.controller.js';
import { LocalStarterService } from './local-starter.service.js';

/** Checks scripts, stores input, and creates jobs. */
@Module({
  imports: [SharedModule, ClusterModule, JobsModule, ObjectsModule],
  controllers: [InputPreviewController, OpenJobsController, ScriptsController, SubmitController, SubmitBatchController],
  providers: [
    ScriptsService,
    CodeBundlesService,
    CodeInspectorService,
    RunningUploadsService,
    JobCreatorService,
    LocalStarterService,
    JobVariablesService,
    OpenJobsService,
    SubmitterService,
    ReferencesService,
    SandboxRules,
    NodeOffersService,
    InputReaderService,
    InputStorerService,
    StoredSubmissionsService,
    ResubmissionService,
    EarlierResultsService,
    ReuserService,
    WorkerPrewarmerService,
  ],
  exports: [SubmitterService, SandboxRules, InputStorerService, EarlierResultsService],
})
export class SubmissionModule {}
