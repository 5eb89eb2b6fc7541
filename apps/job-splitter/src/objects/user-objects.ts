import type { OutputObject } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type ObjectClient, checkOutput, createObjectNotFoundFault } from '@das/objects';
import { type Identity, getVisibleOwner } from '../shared/caller.js';

/** The only way from a request to the stored objects. The object of another user looks like an object that is not stored (ADR 14). */
export class UserObjects {
  constructor(private readonly all: ObjectClient) {}

  /** Returns the objects that the caller may use. A caller who sees all jobs may use all objects. */
  open(caller: Identity): ObjectClient {
    const user = getVisibleOwner(caller);
    return user === undefined ? this.all : this.all.restrictTo(user);
  }

  /** Reads an object for a caller who may see the job. A worker can write any digest into a result, so the job must hold the object. */
  async *readOfJob(job: JobId, object: OutputObject): AsyncGenerator<Uint8Array, void> {
    const { sha256 } = object;
    if (!(await this.all.isHeld(sha256, job))) throw createObjectNotFoundFault(sha256);
    yield* checkOutput(this.all.read(sha256), object, () => this.all.reportCorruption(sha256));
  }
}
