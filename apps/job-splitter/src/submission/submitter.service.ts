import { Inject, Injectable } from '@nestjs/common';
import { type JobRecord, type JobSpec, getMode, isTraceparent, jobIdSchema } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { NEW_ID, beginJobTrace, withSpan } from '@das/platform';
import type { Caller } from '../shared/caller.js';
import { MetricsService } from '../shared/metrics.service.js';
import { Admission } from './admission.js';
import { InputReaderService } from './input-reader.service.js';
import { InputStorerService } from './input-storer.service.js';
import { SpecBuilderService } from './spec-builder.service.js';
import { SubmissionValidatorService } from './submission-validator.service.js';
import type { SubmitOptions } from './submit-options.js';

/**
 * Accepts jobs and resubmissions from REST, NATS and gRPC. It validates the submission, builds the spec of the job, and stores the job with its
 * input. The store then notifies the leader.
 */
@Injectable()
export class SubmitterService {
  readonly #admission = new Admission();

  constructor(
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly validator: SubmissionValidatorService,
    private readonly specBuilder: SpecBuilderService,
    private readonly inputReader: InputReaderService,
    private readonly inputStorer: InputStorerService,
    private readonly metrics: MetricsService,
  ) {}

  /** Returns a new job ID: `j-` and ten random characters of `[a-z0-9]`. They contain about 50 random bits and are easy to read aloud. */
  createJobId(): JobId {
    let characters = '';
    while (characters.length < 10)
      characters += this.createId()
        .toLowerCase()
        .replaceAll(/[^a-z0-9]/g, '');
    return jobIdSchema.parse(`j-${characters.slice(0, 10)}`);
  }

  /**
   * Returns the new job, or the job that was submitted earlier with the same key.
   * @throws Fault with a 4xx status if the submission is rejected. No job runs then. After STORE_UNAVAILABLE or a similar fault, the client
   * can submit the job again.
   */
  submit(value: unknown, options: SubmitOptions): Promise<JobRecord> {
    // The W3C standard requires that an invalid value is ignored.
    const client = isTraceparent(options.traceparent) ? options.traceparent : undefined;
    const traceparent = beginJobTrace(options.job, client);
    const span = { traceparent, attributes: { 'das.job': options.job } };
    return this.#admission.run(options.caller.user, () =>
      withSpan('job.submit', span, () => this.accept(value, { ...options, traceparent })),
    );
  }

  private async accept(value: unknown, options: SubmitOptions): Promise<JobRecord> {
    const validated = await this.validator.validate(value, options);
    // The spec takes two steps. The plan says how to read the input, and the first items say which fields a command can use.
    const draft = await this.specBuilder.createDraft(validated, options);
    await this.validator.checkCode(draft.submission, draft.inspected.code);
    const input = await this.inputReader.open(draft, options);
    const plan = { ...draft.plan, input: input.kind };
    const job = await this.specBuilder.completeDraft({ ...draft, plan }, input.fields, options);
    const record = await this.inputStorer.store(job, input.blocks, draft.submission, options);
    const isNew = record.spec.job === options.job;
    if (isNew) this.recordSubmission(record.spec, validated.submission.network === true, options.caller);
    return record;
  }

  private recordSubmission(spec: JobSpec, asksForNetwork: boolean, caller: Caller): void {
    this.metrics.count('das_jobs_submitted_total');
    const { job, code, retry, command } = spec;
    const action = command?.once === true ? 'command.run' : retry ? 'job.retry' : 'job.submit';
    // A workspace job always has the network.
    const access = getMode(spec) === 'sandbox' ? { network: asksForNetwork } : { network: true, workspace: true };
    caller.audit({ action, object: job, detail: { code, ...access } });
  }
}
