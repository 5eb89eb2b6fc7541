import type { Assignment, JobSpec } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, NODE_ID } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import { CommandRun } from './command-run.js';
import { StartMarkers } from './start-markers.js';

@Injectable()
export class CommandRunFactory {
  constructor(
    @Inject(NODE_ID) readonly node: NodeId,
    @Inject(CLOCK) readonly clock: Clock,
    readonly store: StoreClient,
    readonly markers: StartMarkers,
  ) {}

  /** Returns undefined unless the attempt is a command that runs once. */
  create({ command, options }: JobSpec, assignment: Assignment): CommandRun | undefined {
    if (command?.once !== true || assignment.kind !== 'main') return undefined;
    return new CommandRun(this, assignment, options.limits?.stepOutputBytes);
  }
}
