import { Module } from '@nestjs/common';
import { AttemptsModule } from './attempts/attempts.module.js';
import { CodeModule } from './code/code.module.js';
import { EnvironmentsModule } from './environments/environments.module.js';
import { ExecutorService } from './executor.service.js';
import { HostModule } from './host/host.module.js';
import { InspectionModule } from './inspection/inspection.module.js';
import { NodeModule } from './node/node.module.js';
import { OutputModule } from './output/output.module.js';
import { StoreModule } from './store/store.module.js';
import { WorkersModule } from './workers/workers.module.js';

/** The root module. Nest starts each module after those that it imports, and {@link ExecutorService} stops them. */
@Module({
  imports: [
    StoreModule,
    AttemptsModule,
    CodeModule,
    EnvironmentsModule,
    HostModule,
    InspectionModule,
    NodeModule,
    OutputModule,
    WorkersModule,
  ],
  providers: [ExecutorService],
})
export class ExecutorModule {}
