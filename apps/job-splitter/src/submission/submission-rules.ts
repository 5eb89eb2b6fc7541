import type { JobRecord, JobSpec } from '@das/contracts';
import type { Caller } from '../shared/caller.js';
import type { InputBlocks } from './block-builder.js';
import type { CheckedSubmission } from './checked-submission.js';
import type { NewJob } from './job-creator.service.js';
import type { EarlierJob } from './resubmission-rules.js';

/** A submission whose code is known. */
export interface SubmissionFacts {
  readonly submission: CheckedSubmission;
  readonly caller: Caller;
  /** For a resubmission: the ended job whose items the submission uses. */
  readonly earlier: EarlierJob | undefined;
}

/**
 * The steps of a submission that depend on where its job runs. `SandboxRules` has them for a sandbox job. The class is also the token with
 * which a global Nest module provides those of the extension. All methods throw a Fault with a 4xx status to refuse the job.
 */
export abstract class SubmissionRules {
  /** Checks the fields, and returns the submission with the data that the services need of it. `keyHash` stands for the job's key. */
  abstract validate(submission: CheckedSubmission, keyHash: string | undefined): CheckedSubmission;

  /** Returns what must be equal when the idempotency key of a submission is repeated. */
  abstract identify(submission: CheckedSubmission): CheckedSubmission;

  /**
   * Returns the jobs in which `store` looks up the finished items of a resubmission of `earlier`. Returns undefined if it looks up none, so
   * that only the retries of `earlier` say what is finished.
   */
  abstract listComparedJobs(submission: CheckedSubmission, earlier: JobSpec): readonly string[] | undefined;

  abstract completeSpec(spec: JobSpec, facts: SubmissionFacts): JobSpec;

  /** Stores the job with its input, and with the results that it keeps from earlier jobs. */
  abstract store(job: NewJob, blocks: InputBlocks | undefined, facts: SubmissionFacts): Promise<JobRecord>;
}
