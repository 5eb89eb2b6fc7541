import { Serves, createHttpCall, readKeyHash } from '@das/app-job-splitter/extension';
import { type RequestOf, api } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { Controller, Req } from '@nestjs/common';
import type { Request } from 'express';
import { RendezvousService } from './rendezvous.service.js';

/** The routes of the file service. */
@Controller()
export class RendezvousController {
  constructor(private readonly rendezvous: RendezvousService) {}

  @Serves(api.pollFileStreams)
  poll({ job, ...poll }: RequestOf<typeof api.pollFileStreams>, @Req() request: Request) {
    return this.rendezvous.poll(parseJobId(job), readKeyHash(request), poll, createHttpCall(request.res!).signal);
  }

  @Serves(api.findAttemptNodes)
  findNodes({ job, attempts }: RequestOf<typeof api.findAttemptNodes>) {
    return this.rendezvous.findLiveNodes(parseJobId(job), attempts);
  }
}
