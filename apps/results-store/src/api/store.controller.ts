import type { Operation } from '@das/contracts';
import { type CallContext, HandlesRequest } from '@das/messaging';
import {
  type ResultStore,
  type StoreOperationName,
  storeOperationNames,
  storeOperations,
  listAnnouncements,
} from '@das/store-core';
import { Controller, Inject, type Type } from '@nestjs/common';
import { ChangeNotifier } from '../requests/announcements.service.js';
import { RESULT_STORE } from './tokens.js';
import { WorkerGuard } from '../requests/worker-check.service.js';

/** Creates a controller that passes the requests of these operations to the store, and then announces their changes. */
function createStoreController(names: readonly StoreOperationName[]): Type {
  @Controller()
  class StoreController {
    constructor(
      @Inject(RESULT_STORE) readonly store: ResultStore,
      readonly notifier: ChangeNotifier,
      readonly guard: WorkerGuard,
    ) {}
  }
  for (const name of names) {
    const operation = storeOperations[name].operation as Operation<never, unknown>;
    const handle = async function (
      this: StoreController,
      request: never,
      { raw, from }: CallContext,
    ): Promise<unknown> {
      const reply = await this.guard.run<never, unknown>(operation, request, from, (checked) =>
        this.store[name](checked, raw),
      );
      await this.notifier.announce(listAnnouncements(name, request, reply), raw);
      return reply;
    };
    Object.defineProperty(StoreController.prototype, name, { value: handle });
    HandlesRequest(operation)(StoreController.prototype, name, { value: handle });
  }
  return StoreController;
}

const needsStorage = (name: StoreOperationName): boolean => 'needsStorage' in storeOperations[name];

/** Handles all operations that do not need the object storage. */
export const StoreController = createStoreController(storeOperationNames.filter((name) => !needsStorage(name)));

/** A node without access to the object storage does not have this controller. Other nodes then handle these requests. */
export const ObjectsController = createStoreController(storeOperationNames.filter(needsStorage));
