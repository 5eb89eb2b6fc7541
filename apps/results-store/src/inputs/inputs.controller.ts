import {
  type ReplyOf,
  type RequestOf,
  appendBlock,
  keepResults,
  listBlocks,
  readBlob,
  readItems,
  restartSplit,
  sealJob,
} from '@das/contracts';
import { type CallContext, HandlesRequest, type TypedReply } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { InputsRepository } from './inputs.repository.js';
import { ItemsRepository } from './items.repository.js';

/** Handles the requests that store and read the items of a job. */
@Controller()
export class InputsController {
  constructor(
    private readonly inputs: InputsRepository,
    private readonly items: ItemsRepository,
  ) {}

  @HandlesRequest(appendBlock)
  appendBlock(request: RequestOf<typeof appendBlock>, { raw }: CallContext): Promise<ReplyOf<typeof appendBlock>> {
    return this.inputs.appendBlock(request, raw);
  }

  @HandlesRequest(keepResults)
  keepResults(request: RequestOf<typeof keepResults>, { raw }: CallContext): Promise<ReplyOf<typeof keepResults>> {
    return this.inputs.keepResults(request, raw);
  }

  @HandlesRequest(sealJob)
  sealJob(request: RequestOf<typeof sealJob>): Promise<ReplyOf<typeof sealJob>> {
    return this.inputs.sealJob(request);
  }

  @HandlesRequest(restartSplit)
  restartSplit(request: RequestOf<typeof restartSplit>): Promise<ReplyOf<typeof restartSplit>> {
    return this.inputs.restartSplit(request);
  }

  @HandlesRequest(readBlob)
  readBlob(request: RequestOf<typeof readBlob>): Promise<TypedReply<ReplyOf<typeof readBlob>>> {
    return this.items.readBlob(request);
  }

  @HandlesRequest(listBlocks)
  listBlocks(request: RequestOf<typeof listBlocks>): Promise<ReplyOf<typeof listBlocks>> {
    return this.items.listBlocks(request);
  }

  @HandlesRequest(readItems)
  readItems(request: RequestOf<typeof readItems>): Promise<TypedReply<ReplyOf<typeof readItems>>> {
    return this.items.readItems(request);
  }
}
