import {
  type BodyOf,
  type ReplyOf,
  type RequestOf,
  countFreeSlots,
  drainNode,
  getDrained,
  rollCall,
  workersExpected,
} from '@das/contracts';
import { HandlesAnnouncement, HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { HeartbeatsService } from './heartbeats.service.js';
import { NodeService } from './node.service.js';

@Controller()
export class NodeController {
  constructor(
    private readonly node: NodeService,
    private readonly heartbeats: HeartbeatsService,
  ) {}

  @HandlesRequest(countFreeSlots)
  countFreeSlots({ warmFor, place }: RequestOf<typeof countFreeSlots>): ReplyOf<typeof countFreeSlots> {
    return { free: this.node.countFreeSlots(warmFor, place) };
  }

  @HandlesRequest(drainNode)
  async drain({ drained }: RequestOf<typeof drainNode>): Promise<ReplyOf<typeof drainNode>> {
    this.node.setDrained(drained);
    return { drained };
  }

  @HandlesRequest(getDrained)
  getDrained(): ReplyOf<typeof getDrained> {
    return { drained: this.node.isDrained };
  }

  @HandlesAnnouncement(workersExpected)
  onWorkersExpected(kind: BodyOf<typeof workersExpected>): void {
    this.node.prewarmWorkers(kind);
  }

  @HandlesAnnouncement(rollCall)
  onRollCall({ term }: BodyOf<typeof rollCall>): void {
    this.heartbeats.handleTerm(term);
  }
}
