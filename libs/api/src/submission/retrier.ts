import { Injectable } from '@nestjs/common';
import { type JobRecord, getOwner, hasScope, jobDefaults, parseValid, retryRequestSchema } from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { checkRetryMode } from '../core/job-modes.js';
import { type Changes, mergeChanges } from './retry-rules.js';
import { StoredSubmissions } from './stored-submissions.js';
import { type SubmitOptions, Submitter } from './submitter.js';

/** Runs the items of an ended job again. A retry is the submission of that job with some changes, and with the stored items as its input. */
@Injectable()
export class Retrier {
  constructor(
    private readonly store: StoreClient,
    private readonly submitter: Submitter,
    private readonly stored: StoredSubmissions,
  ) {}

  /**
   * Returns the new job, or the job that was created earlier with the same Idempotency-Key.
   * @throws Fault JOB_NOT_FOUND; the faults of {@link Submitter.submit}.
   */
  async retry(id: string, value: unknown, options: SubmitOptions): Promise<JobRecord> {
    const { spec } = (await this.store.readJob(id)).record;
    const { job } = spec;
    // The options of the old job could cause another fault first, which would hide this reason.
    checkRetryMode(spec, options.workspace);
    const { items } = parseValid(retryRequestSchema, value, 'the retry');
    // The parsed request is not used for the changes, because its defaults would replace the values of the old job.
    const { items: _, ...changes } = value as Changes & { items?: string };
    // The caller owns the retry, and `das` trusts the local paths of its user's jobs.
    const origin = getOwner(spec) === options.caller.user ? spec.options.origin : undefined;
    // An operator may have raised the priority, which must not prevent the retry of the owner.
    const priorityMax = hasScope(options.caller.scopes, 'operate') ? Infinity : jobDefaults.priority;
    const old = { ...(await this.stored.find(job)), origin, priority: Math.min(spec.options.priority, priorityMax) };
    const merged = mergeChanges(old, changes, options.archive !== undefined);
    return this.submitter.submit({ ...merged, input: { job, retry: items } }, options);
  }
}
