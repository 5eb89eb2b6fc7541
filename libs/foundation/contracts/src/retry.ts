import { z } from 'zod';
import { submissionSchema } from './api-bodies.js';
import { retrySchema } from './job.js';

/** A retry of an ended job. Omitted fields are copied from the ended job, also within `params`, `env`, `limits` and `command`. */
export const retryRequestSchema = submissionSchema
  .omit({ input: true, sample: true })
  .partial()
  .extend({
    params: z
      .record(z.string(), z.unknown())
      .optional()
      .describe('parameters that replace the old parameters with the same names'),
    items: retrySchema.shape.items.default('failed'),
  })
  .describe('a retry: the fields of a submission without input, all optional');
export type RetryRequest = z.infer<typeof retryRequestSchema>;
