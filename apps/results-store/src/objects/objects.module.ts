import { Module } from '@nestjs/common';
import { ObjectStorageModule } from './object-storage.module.js';
import { ObjectsController } from './objects.controller.js';
import { ObjectsRepository } from './objects.repository.js';
import { PageServerService } from './page-server.service.js';
import { NodesModule } from '../nodes/nodes.module.js';

/** Files and code bundles. Only a node with access to the object storage has this module. */
@Module({
  imports: [NodesModule, ObjectStorageModule],
  controllers: [ObjectsController],
  providers: [ObjectsRepository, PageServerService],
})
export class ObjectsModule {}
