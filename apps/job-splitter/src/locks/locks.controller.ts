import { type RequestOf, api } from '@das/contracts';
import type { CallContext } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { getCaller } from '../shared/caller.js';
import { type Call, Serves } from '../operations/serves.js';
import { LocksService } from './locks.service.js';

/** The locks for the programs of users. */
@Controller()
export class LocksController {
  constructor(private readonly locks: LocksService) {}

  @Serves(api.acquireLock)
  acquire({ name, ...request }: RequestOf<typeof api.acquireLock>, { caller, signal }: Call) {
    return this.locks.acquire(name, request, caller.user, signal);
  }

  @Serves(api.renewLock)
  renew(request: RequestOf<typeof api.renewLock>, message: CallContext) {
    return this.locks.renew(request, getCaller(message).user);
  }

  @Serves(api.releaseLock)
  release(request: RequestOf<typeof api.releaseLock>, { caller }: Call) {
    return this.locks.release(request, caller);
  }
}
