import {
  type BodyOf,
  type ReplyOf,
  type RequestOf,
  assignParts,
  checkFolders,
  countFreeSlots,
  drainNode,
  getDrained,
  stopAttempts,
  inspectScript,
  listNodeItems,
  rollCall,
  workersExpected,
} from '@das/contracts';
import { HandlesRequest, HandlesAnnouncement } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { ExecutorService } from './executor.service.js';

/** Connects the message bus to the service. */
@Controller()
export class ExecutorController {
  constructor(private readonly executor: ExecutorService) {}

  @HandlesRequest(assignParts)
  assign(request: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts> {
    return this.executor.shell.assign(request);
  }

  @HandlesRequest(countFreeSlots)
  freeSlots({ warmFor }: RequestOf<typeof countFreeSlots>): ReplyOf<typeof countFreeSlots> {
    return { free: this.executor.countFreeSlots(warmFor) };
  }

  @HandlesRequest(stopAttempts)
  drop(request: RequestOf<typeof stopAttempts>): ReplyOf<typeof stopAttempts> {
    return this.executor.shell.drop(request);
  }

  @HandlesRequest(drainNode)
  async drain({ drained }: RequestOf<typeof drainNode>): Promise<ReplyOf<typeof drainNode>> {
    this.executor.setDrained(drained);
    return { drained };
  }

  @HandlesRequest(getDrained)
  getDrained(): ReplyOf<typeof getDrained> {
    return { drained: this.executor.isDrained };
  }

  @HandlesRequest(checkFolders)
  checkFolders(request: RequestOf<typeof checkFolders>): Promise<ReplyOf<typeof checkFolders>> {
    return this.executor.checkFolders(request);
  }

  @HandlesRequest(inspectScript)
  inspect(request: RequestOf<typeof inspectScript>): Promise<ReplyOf<typeof inspectScript>> {
    return this.executor.inspect(request);
  }

  @HandlesRequest(listNodeItems)
  listItems(request: RequestOf<typeof listNodeItems>): Promise<ReplyOf<typeof listNodeItems>> {
    return this.executor.running.list(request);
  }

  @HandlesAnnouncement(workersExpected)
  onWorkersExpected(kind: BodyOf<typeof workersExpected>): void {
    this.executor.prewarmWorkers(kind);
  }

  @HandlesAnnouncement(rollCall)
  onRollCall({ term }: BodyOf<typeof rollCall>): void {
    this.executor.handleTerm(term);
  }
}
