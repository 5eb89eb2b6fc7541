import { z } from 'zod';
import { submissionSchema } from './api-bodies.js';
import { resubmissionSchema } from './job.js';

/** A resubmission of an ended job. Omitted fields are copied from the ended job, also within `params`, `env`, `limits` and `command`. */
export const resubmissionRequestSchema = submissionSchema
  .omit({ input: true, sample: true, idempotencyScope: true })
  .partial()
  .extend({
    params: z
      .record(z.string(), z.unknown())
      .optional()
      .describe('parameters that replace the old parameters with the same names'),
    items: resubmissionSchema.shape.items.default('failed'),
  })
  .describe('a retry: the fields of a submission without input, all optional');
export type ResubmissionRequest = z.infer<typeof resubmissionRequestSchema>;
