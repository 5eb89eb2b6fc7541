import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { Module } from '@nestjs/common';
import { ExecutorSettings, getCommandFolder } from '../config.js';
import { MarkerCleanupService } from './marker-cleanup.service.js';
import { StartMarkers } from './start-markers.js';

const createMarkers = (settings: ExecutorSettings, node: NodeId) => new StartMarkers(getCommandFolder(settings, node));

/** The start markers that prevent a second start of a command that must run once. */
@Module({
  providers: [
    MarkerCleanupService,
    { provide: StartMarkers, useFactory: createMarkers, inject: [ExecutorSettings, NODE_ID] },
  ],
  exports: [StartMarkers],
})
export class CommandsModule {}
