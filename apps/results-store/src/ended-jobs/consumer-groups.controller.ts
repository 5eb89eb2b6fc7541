import {
  type ReplyOf,
  type RequestOf,
  acquireGroupLease,
  commitGroupCursor,
  createConsumerGroup,
  deleteConsumerGroup,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { ConsumerGroupsRepository } from './consumer-groups.repository.js';

/** Handles the requests about consumer groups. */
@Controller()
export class ConsumerGroupsController {
  constructor(private readonly groups: ConsumerGroupsRepository) {}

  @HandlesRequest(createConsumerGroup)
  createConsumerGroup(request: RequestOf<typeof createConsumerGroup>): Promise<ReplyOf<typeof createConsumerGroup>> {
    return this.groups.createConsumerGroup(request);
  }

  @HandlesRequest(acquireGroupLease)
  acquireGroupLease(request: RequestOf<typeof acquireGroupLease>): Promise<ReplyOf<typeof acquireGroupLease>> {
    return this.groups.acquireGroupLease(request);
  }

  @HandlesRequest(commitGroupCursor)
  commitGroupCursor(request: RequestOf<typeof commitGroupCursor>): Promise<ReplyOf<typeof commitGroupCursor>> {
    return this.groups.commitGroupCursor(request);
  }

  @HandlesRequest(deleteConsumerGroup)
  deleteConsumerGroup(request: RequestOf<typeof deleteConsumerGroup>): Promise<ReplyOf<typeof deleteConsumerGroup>> {
    return this.groups.deleteConsumerGroup(request);
  }
}
