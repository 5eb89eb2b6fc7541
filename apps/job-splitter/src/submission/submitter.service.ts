import { Inject, Injectable, Optional } from '@nestjs/common';
import {
  type JobRecord,
  type JobSpec,
  checkStart,
  checkTenant,
  isTraceparent,
  jobIdSchema,
  toExtensionAudit,
} from '@das/contracts';
import type { Clock, JobId, NodeId } from '@das/kernel';
import { CLOCK, NEW_ID, NODE_ID, beginJobTrace, withSpan } from '@das/platform';
import type { Caller } from '../shared/caller.js';
import { MetricsService } from '../shared/metrics.service.js';
import { OwnersService } from '../shared/owners.service.js';
import { Admission } from './admission.js';
import { type JobDraft, buildSpec, countItems, createDraft } from './build-spec.js';
import { CodeInspectorService } from './code/code-inspector.service.js';
import { KeyedBody, parseKey } from './idempotency-key.js';
import { InputReaderService } from './input-reader.service.js';
import type { NewJob } from './job-creator.service.js';
import { JobVariablesService } from './job-variables.service.js';
import { NodeOffersService } from './nodes/node-offers.service.js';
import { parseSubmission } from './parse-submission.js';
import { permitSubmission } from './permit-submission.js';
import { ReferencesService, listObjects } from './references.service.js';
import { keepStartTime, toResubmission } from './resubmission-rules.js';
import { SandboxRules } from './sandbox-rules.js';
import { SubmissionRules } from './submission-rules.js';
import type { SubmitOptions } from './submit-options.js';
import { WorkerPrewarmerService } from './worker-prewarmer.service.js';
import { deriveWorkerKey } from './worker-sharing.js';

/**
 * Accepts jobs and resubmissions from REST, NATS and gRPC. It validates the submission, builds the spec of the job, and stores the job with its
 * input. The store then notifies the leader.
 */
@Injectable()
export class SubmitterService {
  readonly #admission = new Admission();

  constructor(
    @Inject(NEW_ID) private readonly createId: () => string,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly owners: OwnersService,
    private readonly references: ReferencesService,
    private readonly variables: JobVariablesService,
    private readonly inspector: CodeInspectorService,
    private readonly offers: NodeOffersService,
    private readonly inputReader: InputReaderService,
    private readonly prewarmer: WorkerPrewarmerService,
    private readonly metrics: MetricsService,
    private readonly sandbox: SandboxRules,
    @Optional() private readonly extension?: SubmissionRules,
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
    const { job, caller, archive, key, keyHash } = options;
    const rules = keyHash === undefined ? this.sandbox : (this.extension ?? this.sandbox);
    // 1. Parse.
    const parsed = rules.validate(parseSubmission(value, archive !== undefined), keyHash);
    checkStart(parsed, this.clock.now());
    checkTenant(parsed);
    // 2. Permit.
    const permitted = await permitSubmission(parsed, caller, this.owners);
    const offer = await this.offers.check(permitted);
    const earlier = await this.references.resolve(permitted, options, rules);
    // 3. Resolve the code. No later step sees the values of the variables.
    const { names, sealedEnv, digest } = await this.variables.seal(job, permitted);
    const inspected = await this.inspector.inspect({ ...permitted, env: names }, archive, caller);
    const draft = createDraft(inspected, earlier, offer);
    const keyed =
      key === undefined
        ? undefined
        : new KeyedBody(parseKey(key), rules.identify(draft.submission), digest, caller.user);
    // 4. Read the first items. They say which fields a command can use.
    const { kind, fields, blocks } = await this.inputReader.open(draft, options);
    // 5. Build the spec.
    const facts = { submission: inspected.withLanguage, caller, earlier };
    const built = buildSpec({ ...draft, plan: { ...draft.plan, input: kind } }, fields, options, this.node);
    const spec = rules.completeSpec({ ...built, sealedEnv }, facts);
    // 6. Store. The nodes can start their workers while the items are still being uploaded or made.
    const newJob = { ...this.toNewJob({ ...spec, workerKey: deriveWorkerKey(spec, digest) }, draft), keyed };
    const isDelayed = (parsed.delayMs ?? parsed.startAt) !== undefined;
    if (!isDelayed && (kind.kind === 'split' || options.upload !== undefined)) this.prewarmer.announce(spec);
    const record = await rules.store(newJob, blocks, facts);
    if (record.spec.job === job) this.recordSubmission(record.spec, caller);
    return record;
  }

  /** @throws Fault REQUEST_INVALID if a resubmission does not fit its earlier job. */
  private toNewJob(spec: JobSpec, { submission, inspected, earlier, plan }: JobDraft): NewJob {
    const retry = earlier && toResubmission(earlier, spec, this.variables.haveEqualValues(earlier.record.spec, spec));
    return {
      spec: earlier === undefined ? spec : { ...spec, options: keepStartTime(spec.options, earlier), retry },
      codeText: inspected.code.bundle === undefined ? submission.code.text : '',
      objects: [...listObjects(submission), ...inspected.objects],
      items: earlier?.record.items ?? countItems(plan),
    };
  }

  private recordSubmission(spec: JobSpec, caller: Caller): void {
    this.metrics.count('das_jobs_submitted_total');
    const { job, code, retry, command, options } = spec;
    const action = command?.once === true ? 'command.run' : retry ? 'job.retry' : 'job.submit';
    caller.audit({
      action,
      object: job,
      detail: { code, network: options.network === true, ...toExtensionAudit(spec) },
    });
  }
}
