import { z } from 'zod';
import { jobViewSchema, submissionSchema } from './api.js';
import { idempotencyKeySchema, jobIdSchema } from './values/ids.js';
import { retrySchema } from './job.js';
import { defineOperation } from './operation.js';

/** A retry of an ended job. Omitted fields are copied from the ended job, also within `params`, `limits` and `command`. */
export const retryRequestSchema = submissionSchema
  .omit({ input: true, sample: true })
  .partial()
  .extend({
    params: z.record(z.string(), z.unknown()).optional().describe('parameters that replace those of the same name'),
    items: retrySchema.shape.items.default('failed'),
  })
  .describe('a retry: the fields of a submission without input, all optional');
export type RetryRequest = z.infer<typeof retryRequestSchema>;

/**
 * Creates a job that runs either the failed items of an ended job again, or all its items. If only the failed items run, the result of the
 * new job also contains the existing results of the other items.
 */
export const jobsRetry = defineOperation(
  'jobs.retry',
  retryRequestSchema.extend({ job: jobIdSchema, idempotencyKey: idempotencyKeySchema }),
  jobViewSchema,
);
