import { Controller, Inject, Req } from '@nestjs/common';
import { type RequestOf, api, limits } from '@das/contracts';
import { formatExactJson } from '@das/input';
import type { Clock } from '@das/kernel';
import type { CallContext } from '@das/messaging';
import { CLOCK } from '@das/platform';
import type { Request } from 'express';
import { parseJson, readBytes } from '../body/body.js';
import { JobLeasesService } from '../jobs/job-leases.service.js';
import { Serves } from '../operations/serves.js';
import { getCaller } from '../shared/caller.js';
import { OpenJobsService, divideHint } from './input/open-jobs.service.js';
import { readKeyHash } from './job-key.js';

/** The requests of a client whose job accepts items while it runs. */
@Controller()
export class OpenJobsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly jobs: OpenJobsService,
    private readonly leases: JobLeasesService,
  ) {}

  @Serves(api.addItems)
  async add(query: RequestOf<typeof api.addItems>, @Req() request: Request) {
    return this.jobs.add(
      query,
      await readBytes(request, this.clock, limits.pageBytesMax, { hint: divideHint }),
      getCaller(request),
      readKeyHash(request),
    );
  }

  @Serves(api.addItemsOverNats)
  addMessage({ job, from, objects }: RequestOf<typeof api.addItemsOverNats>, message: CallContext) {
    // The message is parsed again, so that numbers keep all their digits.
    const { items } = parseJson(Buffer.from(message.json).toString(), 'the message') as { items: unknown[] };
    const lines = Buffer.from(items.map((item) => formatExactJson(item)).join('\n'));
    return this.jobs.add({ job, from, objects }, lines, getCaller(message));
  }

  @Serves(api.sealJob)
  seal(request: RequestOf<typeof api.sealJob>) {
    return this.jobs.seal(request);
  }

  @Serves(api.renewLease)
  renew({ job, rejected }: RequestOf<typeof api.renewLease>) {
    return this.leases.renew(job, rejected);
  }
}
