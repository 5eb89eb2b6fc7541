import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { jobIdSchema } from '../values/ids.js';

/** Maximum number of start times in one request, and maximum of its `leadMs`. */
export const startLimits = { countMax: 32, leadMsMax: 10_000 } as const;

/**
 * Reserves the next start times of a job, under its own rate and those of its quotas. No time is given out twice, so a repeated request only
 * leaves some times unused. A job without a rate has the gap 0.
 */
export const reserveStarts = defineOperation(
  'store.reserve-starts',
  z.object({
    job: jobIdSchema,
    count: z.int().min(0).max(startLimits.countMax).describe('number of start times; 0 only reads `rateRevision`'),
    leadMs: z.int().min(0).max(startLimits.leadMsMax).describe('minimum time until the first start (ms)'),
  }),
  z.object({
    firstAt: z.number().describe('first start time (ms since 1970, database clock)'),
    count: z.int().optional().describe('set if fewer times are reserved than asked; with 0, ask again at `firstAt`'),
    gapMs: z.number().min(0).describe('time between two start times (ms)'),
    rateRevision: z.int().describe('number of changes of the rate; a change makes earlier reservations void'),
    now: z.number().describe('time of the reservation (ms since 1970, database clock)'),
  }),
  { from: 'worker', claims: ({ job }) => ({ runs: job }) },
);
