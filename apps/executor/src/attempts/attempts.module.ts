import type { Clock, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { Module } from '@nestjs/common';
import { CodeModule } from '../code/code.module.js';
import { CommandsModule } from '../commands/commands.module.js';
import { ExecutorSettings, getScratchFolder } from '../config.js';
import { EnvironmentsModule } from '../environments/environments.module.js';
import { FilesModule } from '../files/files.module.js';
import { OutputModule } from '../output/output.module.js';
import { WorkersModule } from '../workers/workers.module.js';
import { AttemptServices } from './attempt-services.js';
import { AttemptsController } from './attempts.controller.js';
import { Contact } from './contact.js';
import { ExecutorShell } from './executor-shell.js';
import { JobRetentionService } from './job-retention.service.js';
import { RecentAborts } from './stopping/recent-aborts.js';
import { PartResultsFactory } from './parts/part-results.factory.js';
import { SharedWorkers } from './places/shared-workers.service.js';
import { ScriptLoader } from './script-loader.js';
import { WorkerLogs } from './worker-logs.js';
import { RunningItems } from './running-items.js';
import { StartTimes } from './parts/start-times.js';
import { TermFile, TermGuard } from './term-guard.js';

const createTermGuard = (settings: ExecutorSettings, node: NodeId, clock: Clock, bus: ServiceBus, log: Logger) =>
  new TermGuard({ clock, bus, log }, new TermFile(getScratchFolder(settings, node)));

const createRunningItems = (node: NodeId, shell: ExecutorShell) =>
  new RunningItems(node, () => shell.attempts.listWorking());

/** Accepts the assignments of the leader, and runs each attempt until its commit. */
@Module({
  imports: [CodeModule, CommandsModule, EnvironmentsModule, FilesModule, OutputModule, WorkersModule],
  controllers: [AttemptsController],
  providers: [
    AttemptServices,
    Contact,
    ExecutorShell,
    JobRetentionService,
    PartResultsFactory,
    RecentAborts,
    ScriptLoader,
    SharedWorkers,
    StartTimes,
    WorkerLogs,
    { provide: RunningItems, useFactory: createRunningItems, inject: [NODE_ID, ExecutorShell] },
    { provide: TermGuard, useFactory: createTermGuard, inject: [ExecutorSettings, NODE_ID, CLOCK, BUS, LOGGER] },
  ],
  exports: [Contact, ExecutorShell, JobRetentionService, RunningItems],
})
export class AttemptsModule {}
