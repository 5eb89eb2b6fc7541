import {
  type ReplyOf,
  type RequestOf,
  reportCorruptObject,
  findObjects,
  hashObject,
  locatePages,
  putObjectPage,
  readObjectPage,
  sealObject,
} from '@das/contracts';
import { type CallContext, HandlesRequest, type TypedReply } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { ObjectsRepository } from './objects.repository.js';
import { PageServerService } from './page-server.service.js';
import { RolesService } from '../nodes/roles.service.js';

/** Handles the requests that store and read objects. */
@Controller()
export class ObjectsController {
  constructor(
    private readonly objects: ObjectsRepository,
    private readonly roles: RolesService,
    private readonly pageServer: PageServerService,
  ) {}

  @HandlesRequest(findObjects)
  findObjects(request: RequestOf<typeof findObjects>): Promise<ReplyOf<typeof findObjects>> {
    return this.objects.findObjects(request);
  }

  @HandlesRequest(putObjectPage)
  putObjectPage(
    request: RequestOf<typeof putObjectPage>,
    { raw }: CallContext,
  ): Promise<ReplyOf<typeof putObjectPage>> {
    return this.objects.putObjectPage(request, raw);
  }

  @HandlesRequest(hashObject)
  hashObject(request: RequestOf<typeof hashObject>): Promise<ReplyOf<typeof hashObject>> {
    return this.objects.hashObject(request);
  }

  /** The store verifies the uploads of a worker, which could otherwise store other bytes under a digest. */
  @HandlesRequest(sealObject)
  async sealObject(request: RequestOf<typeof sealObject>, { from }: CallContext): Promise<ReplyOf<typeof sealObject>> {
    return this.objects.sealObject((await this.roles.isWorker(from)) ? { ...request, verify: true } : request);
  }

  @HandlesRequest(readObjectPage)
  readObjectPage(request: RequestOf<typeof readObjectPage>): Promise<TypedReply<ReplyOf<typeof readObjectPage>>> {
    return this.objects.readObjectPage(request);
  }

  @HandlesRequest(reportCorruptObject)
  reportCorruptObject(request: RequestOf<typeof reportCorruptObject>): Promise<ReplyOf<typeof reportCorruptObject>> {
    return this.objects.reportCorruptObject(request);
  }

  @HandlesRequest(locatePages)
  locatePages(_: object, { from }: CallContext): Promise<ReplyOf<typeof locatePages>> {
    return this.pageServer.locate(from);
  }
}
