import {
  type ReplyOf,
  type RequestOf,
  countSetAsideJobs,
  listSetAsideJobs,
  redeliverSetAsideJobs,
  removeSetAsideJob,
  setJobAside,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { SetAsideJobsRepository } from './set-aside-jobs.repository.js';

/** Handles the requests about the jobs that consumer groups have set aside. */
@Controller()
export class SetAsideJobsController {
  constructor(private readonly jobs: SetAsideJobsRepository) {}

  @HandlesRequest(setJobAside)
  setJobAside(request: RequestOf<typeof setJobAside>): Promise<ReplyOf<typeof setJobAside>> {
    return this.jobs.setJobAside(request);
  }

  @HandlesRequest(listSetAsideJobs)
  listSetAsideJobs(request: RequestOf<typeof listSetAsideJobs>): Promise<ReplyOf<typeof listSetAsideJobs>> {
    return this.jobs.listSetAsideJobs(request);
  }

  @HandlesRequest(redeliverSetAsideJobs)
  redeliverSetAsideJobs(
    request: RequestOf<typeof redeliverSetAsideJobs>,
  ): Promise<ReplyOf<typeof redeliverSetAsideJobs>> {
    return this.jobs.redeliverSetAsideJobs(request);
  }

  @HandlesRequest(removeSetAsideJob)
  removeSetAsideJob(request: RequestOf<typeof removeSetAsideJob>): Promise<ReplyOf<typeof removeSetAsideJob>> {
    return this.jobs.removeSetAsideJob(request);
  }

  @HandlesRequest(countSetAsideJobs)
  countSetAsideJobs(): Promise<ReplyOf<typeof countSetAsideJobs>> {
    return this.jobs.countSetAsideJobs();
  }
}
