import { Fault, type JobRecord, type RequestOf, api, isJobEnded } from '@das/contracts';
import { Controller, Res } from '@nestjs/common';
import { StoreClient } from '@das/store-client';
import type { Response } from 'express';
import { Pages } from '../../operations/pages.interceptor.js';
import { Serves } from '../../operations/serves.js';
import { MetricsService } from '../../shared/metrics.service.js';
import { sendLines } from '../../shared/streaming.js';
import { JobSignalsService } from '../job-signals.service.js';
import { JobsService } from '../jobs.service.js';
import { parseItemCursor } from './cursor.js';
import { FollowResultsService } from './follow-results.service.js';
import { ItemOutputsService } from './item-outputs.service.js';
import { PartialResultsService, checkItemResults } from './partial-results.service.js';
import { ResultsService, withResult } from './results.service.js';
import { UnorderedResultsService } from './unordered-results.service.js';
import { readValuePage } from './value-pages.js';

/** The results of jobs. */
@Controller()
export class ResultsController {
  constructor(
    private readonly store: StoreClient,
    private readonly signals: JobSignalsService,
    private readonly jobs: JobsService,
    private readonly results: ResultsService,
    private readonly following: FollowResultsService,
    private readonly unordered: UnorderedResultsService,
    private readonly partial: PartialResultsService,
    private readonly output: ItemOutputsService,
    private readonly metrics: MetricsService,
  ) {}

  @Serves(api.followResults)
  async follow(
    { job, unordered, partial, after }: RequestOf<typeof api.followResults>,
    @Res() response: Response,
  ): Promise<void> {
    if (after !== undefined && !unordered && !partial)
      throw new Fault('REQUEST_INVALID', 'after can be used only with unordered or partial', { field: 'after' });
    if (partial && unordered)
      throw new Fault('REQUEST_INVALID', 'partial cannot be used with unordered', { field: 'partial' });
    const { record } = await this.store.readJob(job);
    if (partial) checkItemResults(record.spec, 'partial');
    else if (isJobEnded(record.state) && !unordered) withResult(record);
    const gone = (): boolean => response.destroyed;
    const pages = unordered
      ? this.unordered.follow(record, this.unordered.findStart(record, after))
      : partial
        ? this.following.followWithCursors(record, gone, after === undefined ? undefined : parseItemCursor(after))
        : this.following.follow(record, gone);
    const toText = unordered || partial ? undefined : this.output.chooseText(record, gone);
    const bytes = await sendLines(response, pages, { toText, isLive: true });
    this.metrics.count('das_results_bytes_total', bytes);
  }

  @Serves(api.followResultsOverNats)
  async followPage({ job, after, waitMs }: RequestOf<typeof api.followResultsOverNats>) {
    const { record } = await this.store.readJob(job);
    const page = await this.unordered.readPage(record, this.unordered.findStart(record, after), waitMs);
    this.metrics.count('das_results_bytes_total', page.raw.length);
    return page;
  }

  @Serves(api.getResults)
  async get({ job, partial, waitMs }: RequestOf<typeof api.getResults>) {
    const { record, announced } = await this.waitForEnd(job, partial ? 0 : waitMs);
    if (partial) return new Pages((cursor) => this.partial.readPage(record, cursor));
    const read = (cursor: string | undefined) => this.readPage(record, cursor, announced);
    return new Pages(read, { toText: (pages) => this.output.chooseText(withResult(record))(pages) });
  }

  @Serves(api.getValues)
  async getValues({ job, waitMs, cursor }: RequestOf<typeof api.getValues>) {
    const { record } = await this.waitForEnd(job, waitMs);
    return readValuePage((page) => this.readPage(record, page), cursor);
  }

  private async readPage(record: JobRecord, cursor: string | undefined, announced?: string) {
    const page =
      announced !== undefined && cursor === undefined
        ? { bytes: Buffer.from(announced), next: undefined }
        : await this.results.readPage(record, cursor);
    this.metrics.count('das_results_bytes_total', page.bytes.length);
    return page;
  }

  /** `announced` is the complete result, if it is small and has arrived with the end of the job (ADR 1). */
  private async waitForEnd(id: string, waitMs: number): Promise<{ record: JobRecord; announced?: string | undefined }> {
    if (waitMs === 0) return this.store.readJob(id);
    const job = await this.store.resolve(id);
    const signal = this.signals.expect(job);
    try {
      const { record } = await this.store.readJob(job);
      if (isJobEnded(record.state)) return { record };
      const ended = await this.jobs.waitForEndedRecord(record, signal, waitMs);
      return { record: ended, announced: ended.state === 'succeeded' ? signal.result : undefined };
    } finally {
      signal.close();
    }
  }
}
