import { z } from 'zod';
import { jobStateSchema } from '../job.js';
import { defineOperation } from '../operation.js';
import { jobIdSchema } from '../values/ids.js';
import { limits } from '../values/limits.js';

export const jobOutcomeSchema = z.object({
  job: jobIdSchema,
  state: jobStateSchema,
  result: z
    .string()
    .optional()
    .describe('the complete result as NDJSON, if the job has succeeded and its result is small'),
});
export type JobOutcome = z.infer<typeof jobOutcomeSchema>;

/** Returns the states of jobs, with their small results. Omits unknown jobs, and with `owner` also the jobs of other users. */
export const readOutcomes = defineOperation(
  'store.read-outcomes',
  z.object({ jobs: z.array(jobIdSchema).max(limits.batchJobsMax), owner: z.string().max(64).optional() }),
  z.object({ jobs: z.array(jobOutcomeSchema) }),
);
