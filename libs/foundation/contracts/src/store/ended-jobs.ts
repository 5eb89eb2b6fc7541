import { z } from 'zod';
import { jobCountsSchema, jobRecordSchema } from '../job.js';
import { defineOperation } from '../operation.js';
import { jobIdSchema } from '../values/ids.js';

/* Each user has one stream of ended jobs (ADR 33). */

/** A place in a stream of ended jobs: one of its two ends, or the stream's ID and the number of a job in it. */
export const endedJobsCursorSchema = z
  .string()
  .regex(/^(oldest|now|[0-9a-f]{16}\.\d{1,15})$/, 'expected the `cursor` of an earlier reply, `oldest` or `now`');

export const endedStateSchema = z.enum(['succeeded', 'failed', 'cancelled']);

/**
 * Returns the jobs of a user that follow a cursor, and the cursor behind the last of them. A deleted job has no `stored`.
 * @throws Fault CURSOR_EXPIRED.
 */
export const readEndedJobs = defineOperation(
  'store.read-ended-jobs',
  z.object({ owner: z.string().max(64), after: endedJobsCursorSchema, limit: z.int().min(0).max(1_000) }),
  z.object({
    jobs: z.array(
      z.object({
        id: jobIdSchema,
        state: endedStateSchema,
        finishedAt: z.number().describe('ms since 1970, database clock'),
        cursor: z.string(),
        stored: z.object({ record: jobRecordSchema, counts: jobCountsSchema }).optional(),
      }),
    ),
    cursor: z.string(),
  }),
);
