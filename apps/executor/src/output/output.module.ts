import { FolderSpool, attemptsMax } from '@das/executor-core';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Module } from '@nestjs/common';
import { ExecutorSettings, getSpoolFolder } from '../config.js';
import { FileSpool } from '../files/file-spool.js';
import { FilesModule } from '../files/files.module.js';
import { JobLogsService } from './job-logs.service.js';
import { Outbox } from './outbox.js';
import { OutputBudget } from './output.js';
import { PendingOutputMonitor } from './pending-output-monitor.js';

function createOutbox(
  settings: ExecutorSettings,
  node: NodeId,
  store: StoreClient,
  clock: Clock,
  log: Logger,
  outputFiles: FileSpool,
): Outbox {
  const files = new FolderSpool(getSpoolFolder(settings, node));
  const bounds = { bytesMax: settings.DAS_SPOOL_BYTES_MAX, filesMax: attemptsMax };
  return new Outbox({ files, outputFiles, store, clock, log }, bounds);
}

const createBudget = (settings: ExecutorSettings) => new OutputBudget(settings.DAS_OUTPUT_BUFFER_BYTES_MAX);

/** Delivers the results and the printed lines of attempts, also if the store is unavailable for a while. */
@Module({
  imports: [FilesModule],
  providers: [
    JobLogsService,
    PendingOutputMonitor,
    { provide: OutputBudget, useFactory: createBudget, inject: [ExecutorSettings] },
    {
      provide: Outbox,
      useFactory: createOutbox,
      inject: [ExecutorSettings, NODE_ID, StoreClient, CLOCK, LOGGER, FileSpool],
    },
  ],
  exports: [JobLogsService, PendingOutputMonitor, OutputBudget, Outbox],
})
export class OutputModule {}
