import { Module } from '@nestjs/common';
import { ObjectClient } from '@das/objects';
import { NEW_ID } from '@das/platform';
import { apiLimits } from '../shared/config.js';
import { JobStoreClient } from '../shared/job-store-client.js';
import { SharedModule } from '../shared/shared.module.js';
import { ObjectsController } from './objects.controller.js';

/** Uploads and downloads of objects. */
@Module({
  imports: [SharedModule],
  controllers: [ObjectsController],
  providers: [{ provide: ObjectClient, useFactory: createObjectClient, inject: [JobStoreClient, NEW_ID] }],
  exports: [ObjectClient],
})
export class ObjectsModule {}

function createObjectClient(store: JobStoreClient, createId: () => string): ObjectClient {
  return new ObjectClient((operation, body, raw) => {
    return store.retry(apiLimits.storeTimeoutMs, () => store.ask(operation, body, raw));
  }, createId);
}
