import { Controller } from '@nestjs/common';
import {
  Failures,
  JobFiles,
  JobSignals,
  JobStoreClient,
  Jobs,
  Metrics,
  PartialResults,
  Results,
  Timelines,
  formatPartialCursor,
  parseJson,
  parsePartialCursor,
  toJobView,
  withResult,
} from '@das/api';
import {
  Fault,
  type FileList,
  type JobView,
  type ReplyOf,
  type RequestOf,
  jobsCancel,
  jobsDelete,
  jobsFailures,
  jobsFiles,
  jobsGet,
  jobsList,
  jobsReport,
  jobsResults,
  jobsRetry,
  jobsSubmit,
  jobsTimeline,
  jobsUploading,
  isJobEnded,
} from '@das/contracts';
import { type TypedReply, HandlesRequest, type CallContext } from '@das/messaging';
import { RunningUploads } from '../submission/input/running-uploads.js';
import { Retrier } from '../submission/retrier.js';
import { Submitter } from '../submission/submitter.js';

/** The job API over NATS, in plain JSON: `nats req das.v1.jobs.submit '{…}'`. */
@Controller()
export class JobsBusController {
  constructor(
    private readonly submitter: Submitter,
    private readonly retrier: Retrier,
    private readonly signals: JobSignals,
    private readonly store: JobStoreClient,
    private readonly jobs: Jobs,
    private readonly results: Results,
    private readonly partial: PartialResults,
    private readonly failures: Failures,
    private readonly files: JobFiles,
    private readonly metrics: Metrics,
    private readonly running: RunningUploads,
    private readonly timelines: Timelines,
  ) {}

  @HandlesRequest(jobsSubmit)
  async submit({ idempotencyKey: key }: RequestOf<typeof jobsSubmit>, context: CallContext): Promise<JobView> {
    const { traceparent } = context;
    const record = await this.submitter.submit(readExactly(context), {
      job: this.submitter.createJobId(),
      traceparent,
      key,
    });
    return toJobView(record, undefined);
  }

  @HandlesRequest(jobsRetry)
  async retry({ job: id, idempotencyKey: key }: RequestOf<typeof jobsRetry>, context: CallContext): Promise<JobView> {
    const { traceparent } = context;
    const record = await this.retrier.retry(id, readExactly(context), {
      job: this.submitter.createJobId(),
      traceparent,
      key,
    });
    return toJobView(record, undefined);
  }

  /**
   * Reports whether this node is still receiving the input of a job. Another node asks this when it receives a submission with the
   * submission key of that job.
   */
  @HandlesRequest(jobsUploading)
  async checkUpload({ job }: RequestOf<typeof jobsUploading>): Promise<ReplyOf<typeof jobsUploading>> {
    return { uploading: this.running.has(job) };
  }

  @HandlesRequest(jobsGet)
  get({ job }: RequestOf<typeof jobsGet>): Promise<JobView> {
    return this.jobs.read(job);
  }

  @HandlesRequest(jobsTimeline)
  getTimeline({ job, ...period }: RequestOf<typeof jobsTimeline>): Promise<ReplyOf<typeof jobsTimeline>> {
    return this.timelines.read(job, period);
  }

  @HandlesRequest(jobsReport)
  getReport({ job }: RequestOf<typeof jobsReport>): Promise<ReplyOf<typeof jobsReport>> {
    return this.timelines.readReport(job);
  }

  @HandlesRequest(jobsList)
  list(query: RequestOf<typeof jobsList>): Promise<ReplyOf<typeof jobsList>> {
    return this.jobs.list(query);
  }

  @HandlesRequest(jobsCancel)
  cancel({ job }: RequestOf<typeof jobsCancel>): Promise<JobView> {
    return this.jobs.cancel(job);
  }

  @HandlesRequest(jobsDelete)
  delete({ job }: RequestOf<typeof jobsDelete>): Promise<ReplyOf<typeof jobsDelete>> {
    return this.jobs.delete(job);
  }

  /** Returns one page of a job's result. The joined pages have the same bytes as the REST response. */
  @HandlesRequest(jobsResults)
  async getResults({
    job: word,
    cursor,
    partial,
    waitMs,
  }: RequestOf<typeof jobsResults>): Promise<TypedReply<ReplyOf<typeof jobsResults>>> {
    if (partial) return this.readPartialPage(word, cursor);
    const after = cursor === undefined ? undefined : parseCursor(cursor);
    const job = await this.store.resolve(word);
    const signal = this.signals.expect(job);
    try {
      const now = await this.store.readJob(job);
      const { record } =
        isJobEnded(now.record.state) || waitMs === 0 ? now : await this.jobs.waitForEnd(job, signal, waitMs);
      const { bytes, next } = await this.results.readPage(withResult(record), after);
      this.metrics.count('das_results_bytes_total', bytes.length);
      return { body: next === undefined ? {} : { next: `${next.from}.${next.seq}` }, raw: bytes };
    } finally {
      signal.close();
    }
  }

  private async readPartialPage(
    word: string,
    cursor: string | undefined,
  ): Promise<TypedReply<ReplyOf<typeof jobsResults>>> {
    const after = cursor === undefined ? undefined : parsePartialCursor(cursor);
    if (cursor !== undefined && after === undefined) throw createCursorFault();
    const { bytes, next } = await this.partial.readPage((await this.store.readJob(word)).record, after);
    return { body: next === undefined ? {} : { next: formatPartialCursor(next) }, raw: bytes };
  }

  @HandlesRequest(jobsFiles)
  async listFiles({ job, limit, after }: RequestOf<typeof jobsFiles>): Promise<FileList> {
    return this.files.readPage(await this.store.resolve(job), limit, after);
  }

  /** Returns the groups of failures, or one page of all failures. */
  @HandlesRequest(jobsFailures)
  async listFailures({
    job,
    items,
    group,
    cursor,
  }: RequestOf<typeof jobsFailures>): Promise<ReplyOf<typeof jobsFailures> | TypedReply<ReplyOf<typeof jobsFailures>>> {
    if (!items && group === undefined) return this.failures.readGroups(job);
    const { bytes, next } = await this.failures.readPage((await this.store.readJob(job)).record, cursor, group);
    return { body: next === undefined ? {} : { next }, raw: bytes };
  }
}

/**
 * Parses a cursor, which is the position of the last returned row: `<from>.<seq>`.
 * @throws Fault REQUEST_INVALID.
 */
function parseCursor(cursor: string): { from: number; seq: number } {
  const match = /^(\d{1,15})\.(\d{1,15})$/.exec(cursor);
  if (match === null) throw createCursorFault();
  return { from: Number(match[1]), seq: Number(match[2]) };
}

const createCursorFault = (): Fault =>
  new Fault('REQUEST_INVALID', 'the cursor is not valid', {
    field: 'cursor',
    expected: 'the das-next header of the previous page',
  });

/** Parses the JSON text of a request again, in a way that keeps all digits of the numbers in items and parameters. */
function readExactly({ json }: CallContext): object {
  const {
    job: _,
    idempotencyKey: __,
    ...request
  } = parseJson(Buffer.from(json).toString(), 'the message') as Record<string, unknown>;
  return request;
}
