import { Inject, Injectable } from '@nestjs/common';
import { Fault, type JobCounts, type JobRecord, getJob, jobIdSchema, listJobs } from '@das/contracts';
import type { JobId, Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { CLOCK, BUS } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { apiLimits } from './config.js';

export interface JobWithCounts {
  readonly record: JobRecord;
  readonly counts: JobCounts | undefined;
}

/** A page of a response, and the position of the next page. `next` is undefined on the last page. */
export interface BytesPage<Position> {
  readonly bytes: Uint8Array;
  readonly next: Position | undefined;
}

/** The store client of the API. It also resolves the job references of users, and reads responses page by page. */
@Injectable()
export class JobStoreClient extends StoreClient {
  constructor(@Inject(CLOCK) clock: Clock, @Inject(BUS) bus: ServiceBus) {
    super(bus, clock, apiLimits.storeTimeoutMs);
  }

  /**
   * Yields the bytes of all pages. If the store becomes unavailable after the first page, retries, because the response has already started
   * and can no longer report an error.
   * @throws the fault of the first page, without a retry; for later pages, the faults of {@link retry}.
   */
  async *readPages<Position>(
    readPage: (after: Position | undefined) => Promise<BytesPage<Position>>,
  ): AsyncGenerator<Uint8Array, void> {
    let page = await readPage(undefined);
    for (;;) {
      if (page.bytes.length > 0) yield page.bytes;
      const { next } = page;
      if (next === undefined) return;
      page = await this.retry(apiLimits.storeAwayMaxMs, () => readPage(next));
    }
  }

  /**
   * Returns a job with its counts. `id` is the ID of a job, or `last` for the newest job.
   * @throws Fault JOB_NOT_FOUND.
   */
  async readJob(id: string): Promise<JobWithCounts> {
    const job = await this.resolve(id);
    const { body } = await this.ask(getJob, { job });
    if (body.job === undefined) throw createUnknownJobFault(id);
    return { record: body.job, counts: body.counts };
  }

  /**
   * Returns the ID of a job. `id` is this ID, or `last` for the newest job that matches `filter`.
   * @throws Fault JOB_NOT_FOUND.
   */
  async resolve(id: string, filter: { readonly once?: boolean } = {}): Promise<JobId> {
    if (id !== 'last') {
      const parsed = jobIdSchema.safeParse(id);
      if (!parsed.success) throw createUnknownJobFault(id);
      return parsed.data;
    }
    const { body } = await this.ask(listJobs, { ...filter, limit: 1 });
    const newest = body.jobs[0];
    if (newest === undefined)
      throw new Fault('JOB_NOT_FOUND', 'there are no jobs yet', { hint: 'start one with das run SCRIPT' });
    return newest.spec.job;
  }
}

/** Returns the fault JOB_NOT_FOUND. */
export function createUnknownJobFault(id: string): Fault {
  return new Fault('JOB_NOT_FOUND', `job ${JSON.stringify(id.slice(0, 64))} does not exist`, {
    hint: 'run das jobs to list all jobs',
  });
}
