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
  createGroup(request: RequestOf<typeof createConsumerGroup>): Promise<ReplyOf<typeof createConsumerGroup>> {
    return this.groups.createGroup(request);
  }

  @HandlesRequest(acquireGroupLease)
  acquireLease(request: RequestOf<typeof acquireGroupLease>): Promise<ReplyOf<typeof acquireGroupLease>> {
    return this.groups.acquireLease(request);
  }

  @HandlesRequest(commitGroupCursor)
  commitCursor(request: RequestOf<typeof commitGroupCursor>): Promise<ReplyOf<typeof commitGroupCursor>> {
    return this.groups.commitCursor(request);
  }

  @HandlesRequest(deleteConsumerGroup)
  deleteGroup(request: RequestOf<typeof deleteConsumerGroup>): Promise<ReplyOf<typeof deleteConsumerGroup>> {
    return this.groups.deleteGroup(request);
  }
}
