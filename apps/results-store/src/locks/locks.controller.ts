import { type ReplyOf, type RequestOf, acquireLock, releaseLock, renewLock } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { LocksRepository } from './locks.repository.js';

/** Handles the requests that acquire and release locks. */
@Controller()
export class LocksController {
  constructor(private readonly locks: LocksRepository) {}

  @HandlesRequest(acquireLock)
  acquireLock(request: RequestOf<typeof acquireLock>): Promise<ReplyOf<typeof acquireLock>> {
    return this.locks.acquireLock(request);
  }

  @HandlesRequest(renewLock)
  renewLock(request: RequestOf<typeof renewLock>): Promise<ReplyOf<typeof renewLock>> {
    return this.locks.renewLock(request);
  }

  @HandlesRequest(releaseLock)
  releaseLock(request: RequestOf<typeof releaseLock>): Promise<ReplyOf<typeof releaseLock>> {
    return this.locks.releaseLock(request);
  }
}
