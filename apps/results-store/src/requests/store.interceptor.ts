import { type CallContext, getHandledOperation } from '@das/messaging';
import { listAnnouncements, toStoreFault } from '@das/store-core';
import { type CallHandler, type ExecutionContext, Injectable, type NestInterceptor } from '@nestjs/common';
import { type Observable, lastValueFrom, of } from 'rxjs';
import { AnnouncementsService } from './announcements.service.js';
import { WorkerCheckService } from './worker-check.service.js';

/**
 * Checks the request of a worker before its handler runs, and announces the changes afterwards. It is global, so it covers every controller.
 * A guard could not do the check, which also rewrites some requests and audits the refusals of the handler.
 */
@Injectable()
export class StoreInterceptor implements NestInterceptor {
  constructor(
    private readonly workerCheck: WorkerCheckService,
    private readonly announcements: AnnouncementsService,
  ) {}

  async intercept(context: ExecutionContext, next: CallHandler<unknown>): Promise<Observable<unknown>> {
    const args = context.getArgs<[request: unknown, call: CallContext]>();
    const [request, { from, raw }] = args;
    const reply = await this.workerCheck.run(getHandledOperation(context), request, from, async (checked) => {
      // Nest calls the handler with this array.
      args[0] = checked;
      try {
        return await lastValueFrom(next.handle());
      } catch (thrown) {
        throw toStoreFault(thrown);
      }
    });
    // Each handler has the name of its operation. The test of this class checks that.
    await this.announcements.announce(listAnnouncements(context.getHandler().name, request, reply), raw);
    return of(reply);
  }
}
