import { FolderSpool, attemptsMax } from '@das/executor-core';
import { type Clock, type NodeId, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { DirectPages } from '@das/objects';
import {
  BUS,
  CLOCK,
  CommonSettings,
  LOGGER,
  type Logger,
  NEW_ID,
  NODE_ID,
  READINESS,
  type Readiness,
} from '@das/platform';
import { LockClient, StoreClient, findPageServer } from '@das/store-client';
import { Module } from '@nestjs/common';
import { AttemptResourcesService } from './attempts/attempt-resources.service.js';
import { JobLogsService } from './attempts/job-logs.service.js';
import { TermFile, TermGuard } from './attempts/term-guard.js';
import { ExecutorSettings, getNodeRecordFile, getScratchFolder, getSpoolFolder } from './config.js';
import { ExecutorController } from './executor.controller.js';
import { EPOCH, NodeRecord } from './node/node-record.js';
import { ExecutorService } from './executor.service.js';
import { FileSpool } from './files/file-spool.js';
import { Outbox } from './output/outbox.js';

function createDirectPages(bus: ServiceBus, settings: CommonSettings, clock: Clock, log: Logger): DirectPages {
  const onFallback = (message: string): void => log.warn({}, message);
  return new DirectPages({ locate: () => findPageServer(bus, settings), clock, onFallback });
}

function createFileSpool(
  settings: ExecutorSettings,
  node: NodeId,
  store: StoreClient,
  createId: () => string,
  log: Logger,
  direct: DirectPages,
) {
  const { DAS_SPOOL_BYTES_MAX: bytesMax } = settings;
  return new FileSpool({ folder: getSpoolFolder(settings, node), bytesMax, store, direct, createId, log });
}

function createOutbox(
  settings: ExecutorSettings,
  node: NodeId,
  store: StoreClient,
  clock: Clock,
  log: Logger,
  outputFiles: FileSpool,
) {
  const files = new FolderSpool(getSpoolFolder(settings, node));
  return new Outbox(
    { files, outputFiles, store, clock, log },
    { bytesMax: settings.DAS_SPOOL_BYTES_MAX, filesMax: attemptsMax },
  );
}

const createTermGuard = (settings: ExecutorSettings, node: NodeId, clock: Clock, bus: ServiceBus, log: Logger) =>
  new TermGuard({ clock, bus, log }, new TermFile(getScratchFolder(settings, node)));

const openNodeRecord = (settings: ExecutorSettings, node: NodeId, log: Logger) =>
  new NodeRecord(getNodeRecordFile(settings, node), (error) =>
    log.warn({ err: error }, `the ID of this node could not be saved: ${getErrorMessage(error)}`),
  );

function createReadiness(service: ExecutorService): Readiness {
  return () => service.checkReadiness();
}

@Module({
  controllers: [ExecutorController],
  providers: [
    ExecutorSettings,
    { provide: EPOCH, useFactory: (createId: () => string) => createId(), inject: [NEW_ID] },
    {
      provide: StoreClient,
      useFactory: (bus: ServiceBus, clock: Clock) => new StoreClient(bus, clock),
      inject: [BUS, CLOCK],
    },
    { provide: DirectPages, useFactory: createDirectPages, inject: [BUS, CommonSettings, CLOCK, LOGGER] },
    {
      provide: LockClient,
      useFactory: (bus: ServiceBus, clock: Clock) => new LockClient(bus, clock),
      inject: [BUS, CLOCK],
    },
    {
      provide: FileSpool,
      useFactory: createFileSpool,
      inject: [ExecutorSettings, NODE_ID, StoreClient, NEW_ID, LOGGER, DirectPages],
    },
    {
      provide: Outbox,
      useFactory: createOutbox,
      inject: [ExecutorSettings, NODE_ID, StoreClient, CLOCK, LOGGER, FileSpool],
    },
    { provide: TermGuard, useFactory: createTermGuard, inject: [ExecutorSettings, NODE_ID, CLOCK, BUS, LOGGER] },
    { provide: NodeRecord, useFactory: openNodeRecord, inject: [ExecutorSettings, NODE_ID, LOGGER] },
    JobLogsService,
    AttemptResourcesService,
    ExecutorService,
    { provide: READINESS, useFactory: createReadiness, inject: [ExecutorService] },
  ],
})
export class ExecutorModule {}
