import { Injectable } from '@nestjs/common';
import type { JobRecord, JobSpec } from '@das/contracts';
import type { InputBlocks } from './block-builder.js';
import type { CheckedSubmission } from './checked-submission.js';
import { InputStorerService } from './input-storer.service.js';
import type { NewJob } from './job-creator.service.js';
import { refuseExtension } from './job-key.js';
import { checkHasWork } from './resubmission-rules.js';
import { ReuserService } from './reuse/reuser.service.js';
import type { SubmissionFacts, SubmissionRules } from './submission-rules.js';

/** The rules for a job in a sandbox. Without the extension, they get every submission. */
@Injectable()
export class SandboxRules implements SubmissionRules {
  constructor(
    private readonly reuser: ReuserService,
    private readonly storer: InputStorerService,
  ) {}

  validate(submission: CheckedSubmission, keyHash: string | undefined): CheckedSubmission {
    refuseExtension(submission, keyHash);
    return submission;
  }

  identify(submission: CheckedSubmission): CheckedSubmission {
    return submission;
  }

  listComparedJobs(): undefined {
    return undefined;
  }

  completeSpec(spec: JobSpec, { earlier }: SubmissionFacts): JobSpec {
    if (earlier !== undefined) checkHasWork(earlier);
    return spec;
  }

  async store(job: NewJob, blocks: InputBlocks | undefined): Promise<JobRecord> {
    return this.storer.store(await this.reuser.plan(job), blocks);
  }
}
