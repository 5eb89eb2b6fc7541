import { type NodeId, getErrorMessage } from '@das/kernel';
import { FINISH_WORK, type FinishWork, LOGGER, type Logger, NODE_ID, READINESS, type Readiness } from '@das/platform';
import { Module } from '@nestjs/common';
import { AttemptsModule } from '../attempts/attempts.module.js';
import { ExecutorSettings, getNodeRecordFile } from '../config.js';
import { OutputModule } from '../output/output.module.js';
import { WorkersModule } from '../workers/workers.module.js';
import { HeartbeatsService } from './heartbeats.service.js';
import { NodeRecord } from './node-record.js';
import { NodeController } from './node.controller.js';
import { NodeService } from './node.service.js';
import { OrderlyStop } from './orderly-stop.js';
import { RetirementWatch } from './supervisor-link.js';

const createNodeRecord = (settings: ExecutorSettings, node: NodeId, log: Logger) =>
  new NodeRecord(getNodeRecordFile(settings, node), (error) =>
    log.warn({ err: error }, `the ID of this node could not be saved: ${getErrorMessage(error)}`),
  );

function createReadiness(node: NodeService): Readiness {
  return () => node.checkReadiness();
}

function createFinishWork(stop: OrderlyStop): FinishWork {
  return (interrupt) => stop.finishWork(interrupt);
}

/** This node as the cluster sees it: its heartbeats, its readiness, and whether it is drained. */
@Module({
  imports: [AttemptsModule, OutputModule, WorkersModule],
  controllers: [NodeController],
  providers: [
    HeartbeatsService,
    NodeService,
    OrderlyStop,
    RetirementWatch,
    { provide: FINISH_WORK, useFactory: createFinishWork, inject: [OrderlyStop] },
    { provide: NodeRecord, useFactory: createNodeRecord, inject: [ExecutorSettings, NODE_ID, LOGGER] },
    { provide: READINESS, useFactory: createReadiness, inject: [NodeService] },
  ],
  exports: [NodeService],
})
export class NodeModule {}
