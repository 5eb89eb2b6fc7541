import type { NodeId } from '@das/kernel';
import { DirectPages } from '@das/objects';
import { CLOCK, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Module } from '@nestjs/common';
import { ExecutorSettings, getSpoolFolder } from '../config.js';
import { StopSignal } from '../store/stop-signal.js';
import { WorkersModule } from '../workers/workers.module.js';
import { FileSpool } from './file-spool.js';
import { INPUT_OBJECTS, InputFiles, connectForInput } from './input-files.js';

function createFileSpool(
  settings: ExecutorSettings,
  node: NodeId,
  store: StoreClient,
  createId: () => string,
  log: Logger,
  direct: DirectPages,
): FileSpool {
  const { DAS_SPOOL_BYTES_MAX: bytesMax } = settings;
  return new FileSpool({ folder: getSpoolFolder(settings, node), bytesMax, store, direct, createId, log });
}

/** The files that jobs read from the object storage, and those that they write to it. */
@Module({
  imports: [WorkersModule],
  providers: [
    InputFiles,
    {
      provide: INPUT_OBJECTS,
      useFactory: connectForInput,
      inject: [CLOCK, NEW_ID, StoreClient, StopSignal, DirectPages],
    },
    {
      provide: FileSpool,
      useFactory: createFileSpool,
      inject: [ExecutorSettings, NODE_ID, StoreClient, NEW_ID, LOGGER, DirectPages],
    },
  ],
  exports: [InputFiles, INPUT_OBJECTS, FileSpool],
})
export class FilesModule {}
