import type { Operation } from '@das/contracts';
import { type CallContext, HandlesRequest } from '@das/messaging';
import { type ResultStore, type StoreOperationName, storeOperationNames, storeOperations } from '@das/store';
import { Controller, Inject, type Type } from '@nestjs/common';
import { InputController } from './input.controller.js';
import { RESULT_STORE } from './tokens.js';
import { WorkController } from './work.controller.js';

/** Creates a controller that passes the requests of these operations to the store. No other service needs a notification about them. */
function createStoreController(names: readonly StoreOperationName[]): Type {
  @Controller()
  class StoreController {
    constructor(@Inject(RESULT_STORE) readonly store: ResultStore) {}
  }
  for (const name of names) {
    const handle = function (this: StoreController, request: never, { raw }: CallContext): Promise<unknown> {
      return this.store[name](request, raw);
    };
    Object.defineProperty(StoreController.prototype, name, { value: handle });
    const operation = storeOperations[name].operation as Operation<never, unknown>;
    HandlesRequest(operation)(StoreController.prototype, name, { value: handle });
  }
  return StoreController;
}

const needsStorage = (name: StoreOperationName): boolean => 'needsStorage' in storeOperations[name];
const isAnnounced = (name: StoreOperationName): boolean =>
  name in InputController.prototype || name in WorkController.prototype;

/** Handles all operations that no other controller handles. */
export const StoreController = createStoreController(
  storeOperationNames.filter((name) => !needsStorage(name) && !isAnnounced(name)),
);

/** A node without access to the object storage does not have this controller. Other nodes then handle these requests. */
export const ObjectsController = createStoreController(storeOperationNames.filter(needsStorage));
