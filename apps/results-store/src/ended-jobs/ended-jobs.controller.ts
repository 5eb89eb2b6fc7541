import { type ReplyOf, type RequestOf, readEndedJobs } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { EndedJobsRepository } from './ended-jobs.repository.js';

/** Handles the requests that read the streams of ended jobs. */
@Controller()
export class EndedJobsController {
  constructor(private readonly endedJobs: EndedJobsRepository) {}

  @HandlesRequest(readEndedJobs)
  readEndedJobs(request: RequestOf<typeof readEndedJobs>): Promise<ReplyOf<typeof readEndedJobs>> {
    return this.endedJobs.readEndedJobs(request);
  }
}
