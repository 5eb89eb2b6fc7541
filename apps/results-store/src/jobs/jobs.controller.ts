import {
  type ReplyOf,
  type RequestOf,
  cancelJob,
  changeJob,
  createJob,
  expireJob,
  findNewestRetry,
  getJob,
  listJobRows,
  listJobs,
  loadJobs,
  renewJob,
  reserveStarts,
  summarizeJobs,
  wakeJobs,
} from '@das/contracts';
import { type CallContext, HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { JobCreationRepository } from './job-creation.repository.js';
import { JobSearchRepository } from './job-search.repository.js';
import { JobsRepository } from './jobs.repository.js';
import { LeaderJobsRepository } from './leader-jobs.repository.js';
import { StartsRepository } from './starts.repository.js';

/** Handles the requests that create, read and change jobs. */
@Controller()
export class JobsController {
  constructor(
    private readonly jobs: JobsRepository,
    private readonly jobCreation: JobCreationRepository,
    private readonly jobSearch: JobSearchRepository,
    private readonly leaderJobs: LeaderJobsRepository,
    private readonly starts: StartsRepository,
  ) {}

  @HandlesRequest(getJob)
  getJob(request: RequestOf<typeof getJob>): Promise<ReplyOf<typeof getJob>> {
    return this.jobs.getJob(request);
  }

  @HandlesRequest(listJobs)
  listJobs(request: RequestOf<typeof listJobs>): Promise<ReplyOf<typeof listJobs>> {
    return this.jobs.listJobs(request);
  }

  @HandlesRequest(loadJobs)
  loadJobs(request: RequestOf<typeof loadJobs>): Promise<ReplyOf<typeof loadJobs>> {
    return this.leaderJobs.loadJobs(request);
  }

  @HandlesRequest(wakeJobs)
  wakeJobs(request: RequestOf<typeof wakeJobs>): Promise<ReplyOf<typeof wakeJobs>> {
    return this.leaderJobs.wakeJobs(request);
  }

  @HandlesRequest(cancelJob)
  cancelJob(request: RequestOf<typeof cancelJob>): Promise<ReplyOf<typeof cancelJob>> {
    return this.jobs.cancelJob(request);
  }

  @HandlesRequest(changeJob)
  changeJob(request: RequestOf<typeof changeJob>): Promise<ReplyOf<typeof changeJob>> {
    return this.jobs.changeJob(request);
  }

  @HandlesRequest(renewJob)
  renewJob(request: RequestOf<typeof renewJob>): Promise<ReplyOf<typeof renewJob>> {
    return this.jobs.renewJob(request);
  }

  @HandlesRequest(expireJob)
  expireJob(request: RequestOf<typeof expireJob>): Promise<ReplyOf<typeof expireJob>> {
    return this.jobs.expireJob(request);
  }

  @HandlesRequest(reserveStarts)
  reserveStarts(request: RequestOf<typeof reserveStarts>): Promise<ReplyOf<typeof reserveStarts>> {
    return this.starts.reserveStarts(request);
  }

  @HandlesRequest(createJob)
  createJob(request: RequestOf<typeof createJob>, { raw }: CallContext): Promise<ReplyOf<typeof createJob>> {
    return this.jobCreation.createJob(request, raw);
  }

  @HandlesRequest(findNewestRetry)
  findNewestRetry(request: RequestOf<typeof findNewestRetry>): Promise<ReplyOf<typeof findNewestRetry>> {
    return this.jobCreation.findNewestRetry(request);
  }

  @HandlesRequest(listJobRows)
  listJobRows(request: RequestOf<typeof listJobRows>): Promise<ReplyOf<typeof listJobRows>> {
    return this.jobSearch.listJobRows(request);
  }

  @HandlesRequest(summarizeJobs)
  summarizeJobs(request: RequestOf<typeof summarizeJobs>): Promise<ReplyOf<typeof summarizeJobs>> {
    return this.jobSearch.summarizeJobs(request);
  }
}
