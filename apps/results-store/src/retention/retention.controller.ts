import { type ReplyOf, type RequestOf, abandonJob, deleteJob } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { RetentionRepository } from './retention.repository.js';

/** Handles the requests that delete a job. */
@Controller()
export class RetentionController {
  constructor(private readonly retention: RetentionRepository) {}

  @HandlesRequest(deleteJob)
  deleteJob(request: RequestOf<typeof deleteJob>): Promise<ReplyOf<typeof deleteJob>> {
    return this.retention.deleteJob(request);
  }

  @HandlesRequest(abandonJob)
  abandonJob(request: RequestOf<typeof abandonJob>): Promise<ReplyOf<typeof abandonJob>> {
    return this.retention.abandonJob(request);
  }
}
