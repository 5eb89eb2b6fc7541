import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { Module } from '@nestjs/common';
import { ExecutorSettings, getCommandFolder } from '../config.js';
import { ClaimCleanupService } from './claim-cleanup.service.js';
import { CommandClaims } from './command-claims.js';

const createClaims = (settings: ExecutorSettings, node: NodeId) => new CommandClaims(getCommandFolder(settings, node));

/** The claims that prevent a second start of a command that must run once. */
@Module({
  providers: [
    ClaimCleanupService,
    { provide: CommandClaims, useFactory: createClaims, inject: [ExecutorSettings, NODE_ID] },
  ],
  exports: [CommandClaims],
})
export class CommandsModule {}
