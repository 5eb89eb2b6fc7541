import {
  Fault,
  findNewestRetry,
  getOwner,
  hasScope,
  isJobEnded,
  jobDefaults,
  parseValid,
  readBlob,
  resubmissionRequestSchema,
  type JobRecord,
  type JobSpec,
  type Submission,
  hasTrait,
} from '@das/contracts';
import { parseTypedValue } from '@das/input';
import type { JobId } from '@das/kernel';
import { StoreClient, readCode } from '@das/store-client';
import { Injectable } from '@nestjs/common';
import { getVisibleOwner } from '../shared/caller.js';
import { checkResubmissionKey } from './job-key.js';
import { type Changes, checkRetryOwner, hasChanges, isComplete, mergeChanges } from './resubmission-rules.js';
import type { SubmitOptions } from './submit-options.js';
import { SubmitterService } from './submitter.service.js';

/** Reads what a user has submitted, so that it can be changed and submitted again. */
@Injectable()
export class StoredSubmissionsService {
  constructor(private readonly store: StoreClient) {}

  /** Returns the submission of a job. Uploaded items are omitted, because they can be large. @throws Fault JOB_NOT_FOUND; CODE_NOT_FOUND. */
  async find(id: string): Promise<Submission> {
    const { spec } = (await this.store.readJob(id)).record;
    const { options, functions, command, input, params, exactParams } = spec;
    return {
      ...options,
      // The job has its own copy of the reused results, and the earlier job may be deleted.
      reuse: undefined,
      resume: undefined,
      unattended: spec.isUnattended,
      envFrom: options.env && spec.job,
      buckets: functions.reduce ? options.buckets : undefined,
      code: await this.#readCode(spec),
      command,
      input: input.kind === 'range' ? { range: [input.from, input.to] } : undefined,
      params: exactParams === undefined ? params : (parseTypedValue(exactParams) as Submission['params']),
    };
  }

  async #readCode({ name, language, filename, code, bundle, commandText }: JobSpec): Promise<Submission['code']> {
    if (bundle !== undefined)
      return hasTrait(language, 'runsCommand')
        ? { language, filename, text: commandText, bundle: code }
        : { language, filename: name, entry: filename, bundle: code };
    const bytes = await readCode(code, (request) => this.store.ask(readBlob, request));
    if (bytes === undefined) throw new Fault('CODE_NOT_FOUND', `the code ${code.slice(0, 12)} is not stored`);
    return { language, filename, text: bytes.toString() };
  }
}

/** Runs the items of an ended job again. A resubmission is the submission of that job with some changes, and with the stored items as its input. */
@Injectable()
export class ResubmissionService {
  constructor(
    private readonly store: StoreClient,
    private readonly submitter: SubmitterService,
    private readonly stored: StoredSubmissionsService,
  ) {}

  /**
   * Returns the new job, or the job that was created earlier with the same Idempotency-Key. If an earlier retry runs the items without a
   * result or has finished them, and the request changes nothing about it, returns that retry.
   * @throws Fault JOB_NOT_FOUND; the faults of {@link Submitter.submit}.
   */
  async resubmit(id: string, value: unknown, options: SubmitOptions): Promise<JobRecord> {
    const { spec } = (await this.store.readJob(id)).record;
    const { job } = spec;
    // The options of the old job could cause another fault first, which would hide this reason.
    checkResubmissionKey(spec, options.keyHash);
    const { items } = parseValid(resubmissionRequestSchema, value, 'the retry');
    // The parsed request is not used for the changes, because its defaults would replace the values of the old job.
    const { items: _, ...changes } = value as Changes & { items?: string };
    // The caller owns the resubmission, and `das` trusts the local paths of its user's jobs.
    const origin = getOwner(spec) === options.caller.user ? spec.options.origin : undefined;
    // An operator may have raised the priority, which must not prevent the resubmission of the owner.
    const priorityMax = hasScope(options.caller.scopes, 'operate') ? Infinity : jobDefaults.priority;
    const old = { ...(await this.stored.find(job)), origin, priority: Math.min(spec.options.priority, priorityMax) };
    const merged = mergeChanges(old, changes, options.archive !== undefined);
    const submit = () => this.submitter.submit({ ...merged, input: { job, retry: items } }, options);
    if (items === 'all' || options.archive !== undefined) return submit();
    const known = await this.#findNewest(job);
    try {
      return await submit();
    } catch (thrown) {
      if (!(thrown instanceof Fault && ['JOB_UNFINISHED', 'RETRY_NOTHING'].includes(thrown.code))) throw thrown;
      const id = await this.#findNewest(job);
      if (id === job) throw thrown;
      const retry = await this.store.readJob(id);
      checkRetryOwner(job, retry.record.spec, getVisibleOwner(options.caller));
      // A retry that is still being submitted may yet be refused.
      const isJoinable = retry.record.sealed && (id !== known || !isJobEnded(retry.record.state) || isComplete(retry));
      if (!isJoinable || hasChanges(await this.stored.find(id), changes)) throw thrown;
      return retry.record;
    }
  }

  async #findNewest(job: JobId): Promise<JobId> {
    return (await this.store.ask(findNewestRetry, { job })).body.job;
  }
}
