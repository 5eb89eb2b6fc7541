import { Module } from '@nestjs/common';
import { ObjectClient } from '@das/objects';
import { NEW_ID } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../shared/config.js';
import { SharedModule } from '../shared/shared.module.js';
import { ObjectsController } from './objects.controller.js';

/** Uploads and downloads of objects. */
@Module({
  imports: [SharedModule],
  controllers: [ObjectsController],
  providers: [{ provide: ObjectClient, useFactory: createObjectClient, inject: [StoreClient, NEW_ID] }],
  exports: [ObjectClient],
})
export class ObjectsModule {}

function createObjectClient(store: StoreClient, createId: () => string): ObjectClient {
  return new ObjectClient((operation, body, raw) => {
    return store.retry(apiLimits.storeTimeoutMs, () => store.ask(operation, body, raw));
  }, createId);
}
