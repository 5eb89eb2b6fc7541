import { type RequestOf, api } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { Controller, Req } from '@nestjs/common';
import type { Request } from 'express';
import { Serves, createHttpCall } from '../operations/serves.js';
import { FileRelay } from './file-relay.js';
import { readWorkspaceId } from '../submission/workspace-header.js';

/** The routes of the file service. */
@Controller()
export class FileRelayController {
  constructor(private readonly relay: FileRelay) {}

  @Serves(api.pollFileStreams)
  poll({ job, ...poll }: RequestOf<typeof api.pollFileStreams>, @Req() request: Request) {
    return this.relay.poll(parseJobId(job), readWorkspaceId(request), poll, createHttpCall(request.res!).signal);
  }

  @Serves(api.findAttemptNode)
  async findNode({ job, ...attempt }: RequestOf<typeof api.findAttemptNode>) {
    return { node: await this.relay.findLiveNode({ ...attempt, job: parseJobId(job) }) };
  }
}
