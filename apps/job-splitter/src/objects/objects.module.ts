import { Module } from '@nestjs/common';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { DirectPages, ObjectClient } from '@das/objects';
import { BUS, CLOCK, CommonSettings, LOGGER, type Logger, NEW_ID } from '@das/platform';
import { StoreClient, findPageServer } from '@das/store-client';
import { apiLimits } from '../shared/config.js';
import { SharedModule } from '../shared/shared.module.js';
import { ObjectsController } from './objects.controller.js';
import { UserObjects } from './user-objects.js';

/** Uploads and downloads of objects. */
@Module({
  imports: [SharedModule],
  controllers: [ObjectsController],
  providers: [
    { provide: DirectPages, useFactory: createDirectPages, inject: [BUS, CommonSettings, CLOCK, LOGGER] },
    { provide: UserObjects, useFactory: createUserObjects, inject: [StoreClient, NEW_ID, DirectPages] },
  ],
  exports: [UserObjects],
})
export class ObjectsModule {}

function createDirectPages(bus: ServiceBus, settings: CommonSettings, clock: Clock, log: Logger): DirectPages {
  const onFallback = (message: string): void => log.warn({}, message);
  return new DirectPages({ locate: () => findPageServer(bus, settings), clock, onFallback });
}

function createUserObjects(store: StoreClient, createId: () => string, direct: DirectPages): UserObjects {
  const all = new ObjectClient(
    (operation, body, raw) => {
      return store.retry(apiLimits.storeTimeoutMs, () => store.ask(operation, body, raw));
    },
    createId,
    direct,
  );
  return new UserObjects(all);
}
