import type { CommitRequest } from '@das/contracts';
import { type CallContext, getHandledOperation } from '@das/messaging';
import { listAnnouncements } from '@das/store-core';
import { type CallHandler, type ExecutionContext, Injectable, type NestInterceptor } from '@nestjs/common';
import { type Observable, lastValueFrom, of } from 'rxjs';
import { AnnouncementsService } from './announcements.service.js';
import { WorkerCheckService } from './worker-check.service.js';

/** Such commits come in large groups. */
const isOfPlace = (request: unknown): boolean => (request as Partial<CommitRequest>).hasPlace === true;

/**
 * Checks the request of a worker before its handler runs, and announces the changes afterwards. It is global, so it covers every controller.
 * A guard could not do the check, which also audits the refusals of the handler.
 */
@Injectable()
export class StoreInterceptor implements NestInterceptor {
  constructor(
    private readonly workerCheck: WorkerCheckService,
    private readonly announcements: AnnouncementsService,
  ) {}

  async intercept(context: ExecutionContext, next: CallHandler<unknown>): Promise<Observable<unknown>> {
    const operation = getHandledOperation(context);
    const request = context.switchToRpc().getData<unknown>();
    const { from, raw } = context.switchToRpc().getContext<CallContext>();
    const reply = await this.workerCheck.run(operation, request, from, () => lastValueFrom(next.handle()));
    await this.announcements.announce(listAnnouncements(operation, request, reply), raw, isOfPlace(request));
    return of(reply);
  }
}
