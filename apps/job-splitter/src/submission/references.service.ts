import { Injectable } from '@nestjs/common';
import { type JobSpec, createFieldFault, findNewestRetry, getJob, isSandboxed } from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { UserObjects } from '../objects/user-objects.js';
import { getVisibleOwner } from '../shared/caller.js';
import type { CheckedSubmission } from './checked-submission.js';
import { checkObjects } from './input/open-jobs.service.js';
import { parseKey } from './idempotency-key.js';
import { checkResubmissionKey } from './job-key.js';
import { type EarlierJob, checkEarlierJob, checkRetryOwner, createDeletedRetryFault } from './resubmission-rules.js';
import type { SubmissionRules } from './submission-rules.js';
import type { SubmitOptions } from './submit-options.js';

/** Checks the objects and the jobs that a submission names. */
@Injectable()
export class ReferencesService {
  constructor(
    private readonly objects: UserObjects,
    private readonly store: StoreClient,
  ) {}

  /** Returns the job whose items the submission uses, if any. @throws Fault with a 4xx status and the reason; the faults of the store. */
  async resolve(
    submission: CheckedSubmission,
    options: SubmitOptions,
    rules: SubmissionRules,
  ): Promise<EarlierJob | undefined> {
    await checkObjects(this.objects.open(options.caller), listObjects(submission));
    const earlier = await this.#readEarlierJob(submission, options, rules);
    const { envFrom } = submission;
    const source = envFrom && (await this.store.ask(getJob, { job: envFrom })).body.job;
    if (source) checkVariableSource(source.spec);
    return earlier;
  }

  /** A resubmission that keeps results continues the newest retry of the job that it names, so it repeats no item that a retry has finished. */
  async #readEarlierJob(
    submission: CheckedSubmission,
    { caller, keyHash, key }: SubmitOptions,
    rules: SubmissionRules,
  ): Promise<EarlierJob | undefined> {
    const { input } = submission;
    if (input === undefined || !('job' in input)) return undefined;
    const named = { ...(await this.store.readJob(input.job)), items: input.retry };
    const { spec } = named.record;
    checkResubmissionKey(spec, keyHash);
    checkEarlierJob(named);
    if (named.items === 'all') return named;
    const request = { job: spec.job, key: key === undefined ? undefined : { owner: caller.user, key: parseKey(key) } };
    const { job, isOutdated } = (await this.store.ask(findNewestRetry, request)).body;
    const compared = rules.listComparedJobs(submission, spec);
    if (isOutdated && compared === undefined) throw createDeletedRetryFault(spec.job);
    if (job === spec.job || compared?.includes(job) === true) return named;
    const newest = { ...(await this.store.readJob(job)), items: named.items };
    checkRetryOwner(spec.job, newest.record.spec, getVisibleOwner(caller));
    checkEarlierJob(newest);
    return newest;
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
