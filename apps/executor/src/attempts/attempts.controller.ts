import { type ReplyOf, type RequestOf, abortNodeItems, assignParts, listNodeItems, stopAttempts } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { ExecutorShell } from './executor-shell.js';
import { RecentAborts } from './stopping/recent-aborts.js';
import { RunningItems } from './running-items.js';

@Controller()
export class AttemptsController {
  constructor(
    private readonly shell: ExecutorShell,
    private readonly running: RunningItems,
    private readonly aborts: RecentAborts,
  ) {}

  @HandlesRequest(assignParts)
  assign(request: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts> {
    return this.shell.assign(request);
  }

  @HandlesRequest(stopAttempts)
  stop(request: RequestOf<typeof stopAttempts>): ReplyOf<typeof stopAttempts> {
    return this.shell.stopAttempts(request);
  }

  @HandlesRequest(abortNodeItems)
  async abortItems({ job, items }: RequestOf<typeof abortNodeItems>): Promise<ReplyOf<typeof abortNodeItems>> {
    this.aborts.add(job, items);
    await this.shell.attempts.abortItems(job, new Set(items));
    return {};
  }

  @HandlesRequest(listNodeItems)
  listItems(request: RequestOf<typeof listNodeItems>): Promise<ReplyOf<typeof listNodeItems>> {
    return this.running.list(request);
  }
}
