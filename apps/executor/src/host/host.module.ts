import { ExecutorHost } from '@das/environments';
import { Global, Module } from '@nestjs/common';
import { OutputModule } from '../output/output.module.js';
import { WorkersModule } from '../workers/workers.module.js';
import { HostService } from './host.service.js';

/** Offers the executor to its extension. The module is global, because a library cannot import a module of an application. */
@Global()
@Module({
  imports: [OutputModule, WorkersModule],
  providers: [{ provide: ExecutorHost, useClass: HostService }],
  exports: [ExecutorHost],
})
export class HostModule {}
