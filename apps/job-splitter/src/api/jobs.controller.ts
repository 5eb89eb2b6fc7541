import { Controller, Delete, Get, HttpCode, Inject, Param, Post, Query, Req, Res } from '@nestjs/common';
import {
  Failures,
  FollowResults,
  type JobEndSignal,
  JobSignals,
  JobStoreClient,
  type JobWithCounts,
  Jobs,
  LiveState,
  Metrics,
  PartialResults,
  Results,
  endAtRestart,
  failuresQuery,
  listQuery,
  noQuery,
  parseQuery,
  parseWait,
  partsQuery,
  readJson,
  readMultipart,
  resultsQuery,
  rowsQuery,
  sendPages,
  submitQuery,
  toJobView,
  toTextPages,
  withResult,
} from '@das/api';
import { type JobRecord, type JobRows, type JobView, isJobEnded } from '@das/contracts';
import { InputSummary } from '@das/input';
import { CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import type { Request, Response } from 'express';
import { CodeBundles } from '../submission/code-bundles.js';
import { parseKey } from '../submission/submission-key.js';
import { jsonBodyBytesMax } from '../submission/submission.js';
import { Retrier } from '../submission/retrier.js';
import { type SubmitOptions, Submitter } from '../submission/submitter.js';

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

/** The job API over REST. ProblemFilter converts faults to problem documents. */
@Controller('v1/jobs')
export class JobsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly submitter: Submitter,
    private readonly retrier: Retrier,
    private readonly signals: JobSignals,
    private readonly store: JobStoreClient,
    private readonly jobs: Jobs,
    private readonly results: Results,
    private readonly following: FollowResults,
    private readonly partial: PartialResults,
    private readonly failures: Failures,
    private readonly bundles: CodeBundles,
    private readonly metrics: Metrics,
    private readonly live: LiveState,
  ) {}

  @Post()
  submit(@Req() request: Request, @Res() response: Response, @Query() query: unknown): Promise<void> {
    return this.create(request, response, query, (body, options) => this.submitter.submit(body, options));
  }

  @Post(':id/retry')
  retry(
    @Param('id') id: string,
    @Req() request: Request,
    @Res() response: Response,
    @Query() query: unknown,
  ): Promise<void> {
    return this.create(request, response, query, (body, options) => this.retrier.retry(id, body, options));
  }

  private async create(request: Request, response: Response, query: unknown, submit: Submit): Promise<void> {
    const { wait, results } = parseQuery(submitQuery, query);
    const waitMs = wait === undefined ? 0 : parseWait(wait);
    const job = this.submitter.createJobId();
    // Listen for the end of the job before the job is created. A short job may end before this node learns that the job was created.
    const signal = this.signals.expect(job);
    try {
      const summary = new InputSummary();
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
    const { job } = record.spec;
    response.setHeader('Location', `/v1/jobs/${job}`);
    if (waitMs > 0 && result)
      await this.answerResult(await this.jobs.waitForEndedRecord(record, signal, waitMs), signal, response);
    else if (waitMs > 0) sendView(await this.jobs.waitForEnd(job, signal, waitMs), response, summary);
    else sendView({ record, counts: undefined }, response, summary);
  }

  private async accept(
    request: Request,
    submit: Submit,
    job: JobRecord['spec']['job'],
    summary: InputSummary,
  ): Promise<JobRecord> {
    const traceparent = request.get('traceparent');
    const key = request.get('idempotency-key');
    if (key !== undefined) parseKey(key);
    if (request.is('multipart/form-data') !== false) {
      const { submission, input, archive, release } = await readMultipart(request, this.bundles.limiter, this.clock);
      try {
        return await submit(submission, { job, traceparent, key, upload: input, summary, archive });
      } finally {
        release();
      }
    }
    const body = await readJson(request, this.clock, jsonBodyBytesMax);
    return submit(body, { job, traceparent, key });
  }

  @Get()
  list(@Query() query: Record<string, unknown>): Promise<{ jobs: JobView[]; next?: string } | JobRows> {
    if (query['view'] !== undefined) {
      const { view: _, state: groups = [], ...filter } = parseQuery(rowsQuery, query);
      return this.live.listRows({ groups, ...filter });
    }
    return this.jobs.list(parseQuery(listQuery, query));
  }

  @Get(':id')
  get(@Param('id') id: string, @Query() query: unknown): Promise<JobView> {
    parseQuery(noQuery, query);
    return this.jobs.read(id);
  }

  @Delete(':id')
  cancel(@Param('id') id: string): Promise<JobView> {
    return this.jobs.cancel(id);
  }

  @Post(':id/delete')
  @HttpCode(200)
  delete(@Param('id') id: string): Promise<{ deleted: string }> {
    return this.jobs.delete(id);
  }

  @Get(':id/parts')
  listParts(@Param('id') id: string, @Query() query: unknown) {
    return this.jobs.readParts(id, parseQuery(partsQuery, query));
  }

  @Get(':id/results')
  async getResults(@Param('id') id: string, @Query() query: unknown, @Res() response: Response): Promise<void> {
    const { follow, partial } = parseQuery(resultsQuery, query);
    const { record } = await this.store.readJob(id);
    if (partial) return this.send(response, this.partial.readAll(record));
    if (!follow) return this.sendResult(record, response);
    if (isJobEnded(record.state)) withResult(record);
    const pages = this.following.follow(record, () => response.destroyed);
    await this.sendLines(response, pages, true);
  }

  @Get(':id/failures')
  async listFailures(@Param('id') id: string, @Query() query: unknown, @Res() response: Response): Promise<void> {
    const { items, group } = parseQuery(failuresQuery, query);
    if (!items && group === undefined) return void response.json(await this.failures.readGroups(id));
    await this.send(response, this.failures.readAll((await this.store.readJob(id)).record, group));
  }

  /** Sends NDJSON. The headers are sent with the first page, so that an error before that page can still set another status. */
  private async send(response: Response, pages: AsyncIterable<Uint8Array>): Promise<void> {
    response.status(200).type(ndjson);
    await sendPages(response, endAtRestart(pages));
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
    await this.sendLines(response, known ?? this.results.readAll(record));
  }

  private async sendLines(
    response: Response,
    pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    isLive = false,
  ): Promise<void> {
    const isText = prefersText(response.req);
    response.status(200).type(isText ? 'text/plain' : ndjson);
    if (isLive) response.flushHeaders();
    this.metrics.count('das_results_bytes_total', await sendPages(response, isText ? toTextPages(pages) : pages));
  }
}

/**
 * Returns whether the `Accept` header names plain text first. Some HTTP clients accept text in every request, but name JSON first. They get
 * JSON.
 */
const prefersText = (request: Request): boolean => /^text\/plain\b/i.test(request.get('accept') ?? '');

/** Returns whether the `Accept` header names the type. A header that accepts any type does not count. */
function accepts(request: Request, type: string): boolean {
  return (request.get('accept') ?? '').toLowerCase().includes(type);
}

function sendView({ record, counts }: JobWithCounts, response: Response, summary?: InputSummary): void {
  const input = summary?.files ? { input: summary.toString() } : {};
  response.status(isJobEnded(record.state) ? 200 : 202).json({ ...toJobView(record, counts), ...input });
}
