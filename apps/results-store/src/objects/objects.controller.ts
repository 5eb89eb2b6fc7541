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
import { type CallContext, HandlesRequest } from '@das/messaging';
import type { WithRaw } from '@das/store-core';
import { Controller } from '@nestjs/common';
import { ObjectsRepository } from './objects.repository.js';
import { PageServerService } from './page-server.service.js';

/** Handles the requests that store and read objects. */
@Controller()
export class ObjectsController {
  constructor(
    private readonly objects: ObjectsRepository,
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

  @HandlesRequest(sealObject)
  sealObject(request: RequestOf<typeof sealObject>): Promise<ReplyOf<typeof sealObject>> {
    return this.objects.sealObject(request);
  }

  @HandlesRequest(readObjectPage)
  readObjectPage(request: RequestOf<typeof readObjectPage>): Promise<WithRaw<ReplyOf<typeof readObjectPage>>> {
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
