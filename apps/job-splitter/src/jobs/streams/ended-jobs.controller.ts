import { type ReplyOf, type RequestOf, api, readEndedJobs } from '@das/contracts';
import { type Clock, toIsoString } from '@das/kernel';
import { CLOCK, sleep } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Inject } from '@nestjs/common';
import { type Call, Serves } from '../../operations/serves.js';
import { apiLimits } from '../../shared/config.js';
import { JobSignalsService } from '../job-signals.service.js';
import { toJobView } from '../view.js';

type Page = ReplyOf<typeof api.listEndedJobs>;

/** The end of any user's job wakes a waiting request. So it pauses for this time after each read that has found nothing (ms). */
const readPauseMs = 100;

/** The stream of the caller's ended jobs (ADR 33). */
@Controller()
export class EndedJobsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly store: StoreClient,
    private readonly signals: JobSignalsService,
  ) {}

  @Serves(api.listEndedJobs)
  async list({ after, limit, waitMs }: RequestOf<typeof api.listEndedJobs>, { caller, signal }: Call): Promise<Page> {
    if (waitMs === 0 || limit === 0) return this.#readPage(caller.user, after, limit);
    const until = this.clock.monotonic() + waitMs;
    const anyEnd = this.signals.expectAny();
    try {
      let page = await this.#readPage(caller.user, after, limit);
      while (page.jobs.length === 0 && this.clock.monotonic() < until && signal?.aborted !== true) {
        const leftMs = until - this.clock.monotonic();
        const pause = sleep(this.clock, Math.min(leftMs, readPauseMs));
        await Promise.all([pause, anyEnd.wait(Math.min(leftMs, apiLimits.eventsPollMs))]);
        anyEnd.forget();
        page = await this.#readPage(caller.user, page.cursor, limit);
      }
      return page;
    } finally {
      anyEnd.close();
    }
  }

  async #readPage(owner: string, after: string, limit: number): Promise<Page> {
    const { body } = await this.store.ask(readEndedJobs, { owner, after, limit });
    const jobs = body.jobs.map(({ stored, finishedAt, ...ended }) => ({
      ...ended,
      finishedAt: toIsoString(finishedAt),
      ...(stored && { view: toJobView(stored.record, stored.counts) }),
    }));
    return { jobs, cursor: body.cursor };
  }
}
