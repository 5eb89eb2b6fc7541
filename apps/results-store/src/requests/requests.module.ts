import { Module } from '@nestjs/common';
import { APP_INTERCEPTOR } from '@nestjs/core';
import { JobsModule } from '../jobs/jobs.module.js';
import { NodesModule } from '../nodes/nodes.module.js';
import { AnnouncementsService } from './announcements.service.js';
import { ClaimsRepository } from './claims.repository.js';
import { StoreInterceptor } from './store.interceptor.js';
import { WorkerCheckService } from './worker-check.service.js';

/** The steps before and after every handler of this service. */
@Module({
  imports: [JobsModule, NodesModule],
  providers: [
    ClaimsRepository,
    WorkerCheckService,
    AnnouncementsService,
    { provide: APP_INTERCEPTOR, useClass: StoreInterceptor },
  ],
})
export class RequestsModule {}
