import { type RequestOf, api } from '@das/contracts';
import { Controller } from '@nestjs/common';
import { type Call, Serves } from '../operations/serves.js';
import { Locks } from './locks.js';

/** The locks for the programs of users. */
@Controller()
export class LocksController {
  constructor(private readonly locks: Locks) {}

  @Serves(api.acquireLock)
  acquire({ name, ...request }: RequestOf<typeof api.acquireLock>, { signal }: Call) {
    return this.locks.acquire(name, request, signal);
  }

  @Serves(api.renewLock)
  renew(request: RequestOf<typeof api.renewLock>) {
    return this.locks.renew(request);
  }

  @Serves(api.releaseLock)
  release(request: RequestOf<typeof api.releaseLock>) {
    return this.locks.release(request);
  }
}
