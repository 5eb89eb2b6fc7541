import { Controller, Res } from '@nestjs/common';
import { type RequestOf, api } from '@das/contracts';
import type { Response } from 'express';
import { Serves } from '../../operations/serves.js';
import { getCaller, getVisibleOwner } from '../../shared/caller.js';
import { sendLines } from '../../shared/streaming.js';
import { OutcomesService } from './outcomes.service.js';

/** The ends and the small results of many jobs, in one stream. */
@Controller()
export class OutcomesController {
  constructor(private readonly outcomes: OutcomesService) {}

  @Serves(api.waitForJobs)
  async wait({ jobs, waitMs }: RequestOf<typeof api.waitForJobs>, @Res() response: Response): Promise<void> {
    const owner = getVisibleOwner(getCaller(response.req));
    const outcomes = this.outcomes.follow(jobs, owner, waitMs, () => response.destroyed);
    await sendLines(response, this.outcomes.toPages(outcomes), {});
  }
}
