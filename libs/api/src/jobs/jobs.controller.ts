import { type RequestOf, api } from '@das/contracts';
import { Controller } from '@nestjs/common';
import { Pages } from '../operations/pages.js';
import { Serves } from '../operations/serves.js';
import { JobStoreClient } from '../shared/job-store-client.js';
import { Failures } from './failures.js';
import { readItemTexts } from './item-texts.js';
import { Jobs } from './jobs.js';

/** Existing jobs, with their parts, items and failures. */
@Controller()
export class JobsController {
  constructor(
    private readonly store: JobStoreClient,
    private readonly jobs: Jobs,
    private readonly failures: Failures,
  ) {}

  @Serves(api.listJobs)
  list(query: RequestOf<typeof api.listJobs>) {
    return this.jobs.list(query);
  }

  @Serves(api.getJob)
  get({ job }: RequestOf<typeof api.getJob>) {
    return this.jobs.read(job);
  }

  @Serves(api.cancelJob)
  cancel({ job }: RequestOf<typeof api.cancelJob>) {
    return this.jobs.cancel(job);
  }

  @Serves(api.deleteJob)
  delete({ job }: RequestOf<typeof api.deleteJob>) {
    return this.jobs.delete(job);
  }

  @Serves(api.listParts)
  listParts({ job, ...query }: RequestOf<typeof api.listParts>) {
    return this.jobs.readParts(job, query);
  }

  @Serves(api.listFailures)
  async listFailures({ job, items, group }: RequestOf<typeof api.listFailures>) {
    if (!items && group === undefined) return this.failures.readGroups(job);
    const { record } = await this.store.readJob(job);
    return new Pages((cursor) => this.failures.readPage(record, cursor, group));
  }

  /** The reply has one page, because clients select their pages with `from` and `limit`. */
  @Serves(api.getItems)
  async getItems({ job, from, limit }: RequestOf<typeof api.getItems>) {
    const { record } = await this.store.readJob(job);
    const count = Math.max(0, Math.min(limit, record.items - from));
    const wanted = Array.from({ length: count }, (_, i) => from + i);
    const texts = await readItemTexts(this.store, record, wanted);
    const bytes = Buffer.from([...texts.values()].map((text) => `${text}\n`).join(''));
    return new Pages(async () => ({ bytes, next: undefined }));
  }
}
