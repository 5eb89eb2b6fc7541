import * as contracts from '@das/contracts';
import { type CallContext, HandlesRequest } from '@das/messaging';
import type { ResultStore } from '@das/store';
import { Controller, Inject, type Type } from '@nestjs/common';
import { RESULT_STORE } from './tokens.js';

/** Creates a controller that passes the requests of these operations to the store. No other service needs a notification about them. */
function createStoreController(names: readonly Exclude<keyof ResultStore, 'drainOutbox' | 'close'>[]): Type {
  @Controller()
  class StoreController {
    constructor(@Inject(RESULT_STORE) readonly store: ResultStore) {}
  }
  for (const name of names) {
    const handle = function (this: StoreController, request: never, { raw }: CallContext): Promise<unknown> {
      return this.store[name](request, raw);
    };
    Object.defineProperty(StoreController.prototype, name, { value: handle });
    const operation = contracts[name] as contracts.Operation<never, unknown>;
    HandlesRequest(operation)(StoreController.prototype, name, { value: handle });
  }
  return StoreController;
}

export const StoreController = createStoreController([
  'abandonJob',
  'deleteJob',
  'readItems',
  'listBlocks',
  'readBlob',
  'readOutput',
  'readCommandOutput',
  'getJob',
  'listJobs',
  'listJobRows',
  'summarizeJobs',
  'listParts',
  'readTimeline',
  'savePlan',
  'loadJobs',
  'loadParts',
  'stageOutput',
  'claimTerm',
  'renewTerm',
  'currentTerm',
  'acquireLock',
  'renewLock',
  'revokeCredential',
  'checkCredential',
]);

/** A node without access to the object storage does not have this controller. Other nodes then handle these requests. */
export const ObjectsController = createStoreController([
  'findObjects',
  'putObjectPage',
  'sealObject',
  'readObjectPage',
  'doubtObject',
]);
