import { Controller, Inject, Res } from '@nestjs/common';
import { type JobRecord, type RequestOf, api, isJobEnded, jobsUploading } from '@das/contracts';
import { InputSummary } from '@das/input';
import { CLOCK } from '@das/platform';
import type { Clock, JobId } from '@das/kernel';
import type { Request, Response } from 'express';
import { type CallContext, HandlesRequest } from '@das/messaging';
import type { JobWithCounts } from '@das/store-client';
import { parseJson, manyItemsAdvice, readJson } from '../body/body.js';
import { readMultipart } from '../body/multipart.js';
import { type JobEndSignal, JobSignalsService } from '../jobs/job-signals.service.js';
import { JobsService } from '../jobs/jobs.service.js';
import { parseWait } from '../jobs/parse-wait.js';
import { ItemOutputsService } from '../jobs/results/item-outputs.service.js';
import { ResultsService, withResult } from '../jobs/results/results.service.js';
import { toJobView } from '../jobs/view.js';
import { Serves } from '../operations/serves.js';
import { getCaller } from '../shared/caller.js';
import { MetricsService } from '../shared/metrics.service.js';
import { prefersText, sendLines } from '../shared/streaming.js';
import { CodeBundlesService } from './code/code-bundles.service.js';
import { parseKey } from './idempotency-key.js';
import { jsonBodyBytesMax } from './parse-submission.js';
import { ResubmissionService } from './resubmission.service.js';
import type { SubmitOptions } from './submit-options.js';
import { SubmitterService } from './submitter.service.js';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { readKeyHash } from './job-key.js';

const ndjson = 'application/x-ndjson';

/**
 * How long the response to a submission waits for the end of the job. If `result` is true, the response contains the result instead of the
 * job.
 */
interface Waiting {
  readonly waitMs: number;
  readonly result: boolean;
  /** Describes the files of the input. */
  readonly summary: InputSummary;
}

/** Creates a job from the body of a request. */
type Submit = (body: unknown, options: SubmitOptions) => Promise<JobRecord>;

/** Creates jobs. Over REST, a request can upload code and input, and wait for the result. */
@Controller()
export class SubmitController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly submitter: SubmitterService,
    private readonly resubmissions: ResubmissionService,
    private readonly signals: JobSignalsService,
    private readonly jobs: JobsService,
    private readonly results: ResultsService,
    private readonly output: ItemOutputsService,
    private readonly bundles: CodeBundlesService,
    private readonly metrics: MetricsService,
    private readonly running: RunningUploadsService,
  ) {}

  @Serves(api.submitJob)
  submit(query: RequestOf<typeof api.submitJob>, @Res() response: Response): Promise<void> {
    return this.create(response, query, (body, options) => this.submitter.submit(body, options));
  }

  @Serves(api.retryJob)
  resubmit({ job, ...query }: RequestOf<typeof api.retryJob>, @Res() response: Response): Promise<void> {
    return this.create(response, query, (body, options) => this.resubmissions.resubmit(job, body, options));
  }

  @Serves(api.submitJobOverNats)
  async submitMessage({ idempotencyKey: key }: RequestOf<typeof api.submitJobOverNats>, message: CallContext) {
    const options = this.toMessageOptions(key, message);
    return toJobView(await this.submitter.submit(readExactly(message), options), undefined);
  }

  @Serves(api.retryJobOverNats)
  async retryMessage({ job, idempotencyKey: key }: RequestOf<typeof api.retryJobOverNats>, message: CallContext) {
    const options = this.toMessageOptions(key, message);
    return toJobView(await this.resubmissions.resubmit(job, readExactly(message), options), undefined);
  }

  /**
   * Reports whether this node is still receiving the input of a job. Another node asks this when it receives a submission with the
   * idempotency key of that job.
   */
  @HandlesRequest(jobsUploading)
  checkUpload({ job }: RequestOf<typeof jobsUploading>) {
    return { uploading: this.running.has(job) };
  }

  private toMessageOptions(key: string | undefined, message: CallContext): SubmitOptions {
    return { job: this.submitter.createJobId(), traceparent: message.traceparent, key, caller: getCaller(message) };
  }

  private async create(
    response: Response,
    { wait, results }: RequestOf<typeof api.submitJob>,
    submit: Submit,
  ): Promise<void> {
    const request = response.req;
    const waitMs = wait === undefined ? 0 : parseWait(wait);
    const job = this.submitter.createJobId();
    const summary = new InputSummary();
    if (waitMs === 0) return sendCreated(await this.accept(request, submit, job, summary), response, summary);
    // Listen for the end of the job before the job is created. A short job may end before this node learns that the job was created.
    const signal = this.signals.expect(job);
    try {
      const record = await this.accept(request, submit, job, summary);
      const waiting = { waitMs, result: results || accepts(request, ndjson) || prefersText(request), summary };
      if (record.spec.job === job) await this.answer(record, signal, waiting, response);
      else await this.answerEarlier(record, waiting, response);
    } finally {
      signal.close();
    }
  }

  /** Responds with the job of an earlier submission that had the same Idempotency-Key. */
  private async answerEarlier(record: JobRecord, waiting: Waiting, response: Response): Promise<void> {
    const signal = this.signals.expect(record.spec.job);
    try {
      // The end of a job is announced only once. If the job has already ended, report its end to the signal here.
      if (isJobEnded(record.state)) signal.tell(record.state);
      await this.answer(record, signal, waiting, response);
    } finally {
      signal.close();
    }
  }

  private async answer(
    record: JobRecord,
    signal: JobEndSignal,
    { waitMs, result, summary }: Waiting,
    response: Response,
  ): Promise<void> {
    setLocation(record, response);
    if (result) await this.answerResult(await this.jobs.waitForEndedRecord(record, signal, waitMs), signal, response);
    else sendView(await this.jobs.waitForEnd(record.spec.job, signal, waitMs), response, summary);
  }

  private async accept(request: Request, submit: Submit, job: JobId, summary: InputSummary): Promise<JobRecord> {
    const traceparent = request.get('traceparent');
    const caller = getCaller(request);
    const key = request.get('idempotency-key');
    if (key !== undefined) parseKey(key);
    const options = { job, caller, traceparent, key, keyHash: readKeyHash(request) };
    if (request.is('multipart/form-data') !== false) {
      const enter = () => this.bundles.limiter.enter(caller.user);
      const { submission, input, archive, release } = await readMultipart(request, enter, this.clock);
      try {
        return await submit(submission, { ...options, upload: input, summary, archive });
      } finally {
        release();
      }
    }
    const body = await readJson(request, this.clock, jsonBodyBytesMax, manyItemsAdvice);
    return submit(body, options);
  }

  /** Sends the result. If the job has not ended yet, sends the job instead. */
  private async answerResult(record: JobRecord, { result }: JobEndSignal, response: Response): Promise<void> {
    if (record.state === 'succeeded' && result !== undefined)
      await this.sendResult(record, response, [Buffer.from(result)]);
    else if (isJobEnded(record.state)) await this.sendResult(record, response);
    else sendView({ record, counts: undefined }, response);
  }

  private async sendResult(record: JobRecord, response: Response, known?: Iterable<Uint8Array>): Promise<void> {
    withResult(record);
    const bytes = await sendLines(response, known ?? this.results.readAll(record), {
      toText: this.output.chooseText(record),
    });
    this.metrics.count('das_results_bytes_total', bytes);
  }
}

/** Parses the JSON text of a message again, in a way that keeps all digits of the numbers in items and parameters. */
function readExactly({ json }: CallContext): object {
  const message = parseJson(Buffer.from(json).toString(), 'the message') as Record<string, unknown>;
  const { job: _, idempotencyKey: __, ...request } = message;
  return request;
}

/** Returns whether the `Accept` header names the type. A header that accepts any type does not count. */
function accepts(request: Request, type: string): boolean {
  return (request.get('accept') ?? '').toLowerCase().includes(type);
}

function setLocation({ spec }: JobRecord, response: Response): void {
  response.setHeader('Location', `/v1/jobs/${spec.job}`);
}

function sendCreated(record: JobRecord, response: Response, summary: InputSummary): void {
  setLocation(record, response);
  sendView({ record, counts: undefined }, response, summary);
}

function sendView({ record, counts }: JobWithCounts, response: Response, summary?: InputSummary): void {
  const input = summary?.files ? { input: summary.toString() } : {};
  response.status(isJobEnded(record.state) ? 200 : 202).json({ ...toJobView(record, counts), ...input });
}
