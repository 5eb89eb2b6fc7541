import { type RequestOf, api, endlessGraceMs, stopGraceMs } from '@das/contracts';
import { Controller } from '@nestjs/common';
import { StoreClient } from '@das/store-client';
import { Pages } from '../operations/pages.interceptor.js';
import { type Call, Serves } from '../operations/serves.js';
import { FailuresService } from './failures.service.js';
import { readItemPage } from './item-texts.js';
import { JobsService } from './jobs.service.js';
import { readRepeatPage } from './repeat-lines.js';
import { chooseOwner, permitPriority } from '../shared/caller.js';

/** Existing jobs, with their parts, items and failures. */
@Controller()
export class JobsController {
  constructor(
    private readonly store: StoreClient,
    private readonly jobs: JobsService,
    private readonly failures: FailuresService,
  ) {}

  @Serves(api.listJobs)
  list(query: RequestOf<typeof api.listJobs>, { caller }: Call) {
    return this.jobs.list({ ...query, owner: chooseOwner(caller, query.owner) });
  }

  @Serves(api.getJob)
  get({ job }: RequestOf<typeof api.getJob>) {
    return this.jobs.read(job);
  }

  @Serves(api.setJobOptions)
  set({ job, ...changes }: RequestOf<typeof api.setJobOptions>, { caller }: Call) {
    permitPriority(caller, changes.priority);
    return this.jobs.change(job, changes);
  }

  @Serves(api.cancelJob)
  cancel({ job, now, soon, isOrphaned }: RequestOf<typeof api.cancelJob>, { caller }: Call) {
    return this.jobs.cancel(job, caller, now === true ? 0 : soon === true ? endlessGraceMs : stopGraceMs, isOrphaned);
  }

  @Serves(api.deleteJob)
  async delete({ job }: RequestOf<typeof api.deleteJob>, { caller }: Call) {
    const reply = await this.jobs.delete(job);
    caller.audit({ action: 'job.delete', object: job });
    return reply;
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

  @Serves(api.listRepeats)
  async listRepeats({ job }: RequestOf<typeof api.listRepeats>) {
    const { record } = await this.store.readJob(job);
    return new Pages((cursor) => readRepeatPage(this.store, record, cursor));
  }

  @Serves(api.getItems)
  async getItems({ job, from, limit }: RequestOf<typeof api.getItems>) {
    const { record } = await this.store.readJob(job);
    const to = Math.min(from + limit, record.items);
    return new Pages((cursor) => readItemPage(this.store, record, { from, to }, cursor));
  }
}
