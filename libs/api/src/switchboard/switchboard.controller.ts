import { type RequestOf, api } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { Controller, Req } from '@nestjs/common';
import type { Request } from 'express';
import { Serves, createHttpCall } from '../operations/serves.js';
import { Switchboard } from './switchboard.js';
import { readWorkspaceId } from '../submission/workspace-header.js';

/** The routes of the file service. */
@Controller()
export class SwitchboardController {
  constructor(private readonly switchboard: Switchboard) {}

  @Serves(api.pollFileStreams)
  poll({ job, ...poll }: RequestOf<typeof api.pollFileStreams>, @Req() request: Request) {
    return this.switchboard.poll(parseJobId(job), readWorkspaceId(request), poll, createHttpCall(request.res!).signal);
  }

  @Serves(api.findAttemptNodes)
  findNodes({ job, attempts }: RequestOf<typeof api.findAttemptNodes>) {
    return this.switchboard.findLiveNodes(parseJobId(job), attempts);
  }
}
