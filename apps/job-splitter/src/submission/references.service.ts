import { Injectable } from '@nestjs/common';
import { type JobSpec, createFieldFault, getJob, isSandboxed } from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { UserObjects } from '../objects/user-objects.js';
import type { CheckedSubmission } from './checked-submission.js';
import { checkObjects } from './input/open-jobs.service.js';
import { checkResubmissionKey } from './job-key.js';
import { type EarlierJob, checkEarlierJob } from './resubmission-rules.js';
import type { SubmitOptions } from './submit-options.js';

/** Checks the objects and the jobs that a submission names. */
@Injectable()
export class ReferencesService {
  constructor(
    private readonly objects: UserObjects,
    private readonly store: StoreClient,
  ) {}

  /** Returns the job whose items the submission uses, if any. @throws Fault with a 4xx status and the reason; the faults of the store. */
  async resolve(submission: CheckedSubmission, { caller, keyHash }: SubmitOptions): Promise<EarlierJob | undefined> {
    await checkObjects(this.objects.open(caller), listObjects(submission));
    const earlier = await this.#readEarlierJob(submission, keyHash);
    const { envFrom } = submission;
    const source = envFrom && (await this.store.ask(getJob, { job: envFrom })).body.job;
    if (source) checkVariableSource(source.spec);
    return earlier;
  }

  async #readEarlierJob({ input }: CheckedSubmission, keyHash: string | undefined): Promise<EarlierJob | undefined> {
    if (input === undefined || !('job' in input)) return undefined;
    const earlier = { ...(await this.store.readJob(input.job)), items: input.retry };
    checkResubmissionKey(earlier.record.spec, keyHash);
    checkEarlierJob(earlier);
    return earlier;
  }
}

/** @throws Fault REQUEST_INVALID unless the job that `envFrom` names ran in a sandbox. */
export function checkVariableSource(spec: Pick<JobSpec, 'job'> & Parameters<typeof isSandboxed>[0]): void {
  if (isSandboxed(spec)) return;
  throw createFieldFault(
    'envFrom',
    `job ${spec.job} did not run in a sandbox, so the cluster does not have its variables`,
    {
      hint: 'give the values with --env',
    },
  );
}

/** Returns the objects that a submission names, except for its input files. */
export function listObjects({ command, objects = [] }: CheckedSubmission): string[] {
  return command?.stdin === undefined ? objects : [...objects, command.stdin];
}
