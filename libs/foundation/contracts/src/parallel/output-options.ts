import { z } from 'zod';
import { localPathSchema } from '../values/ids.js';

/** The cluster only stores these options, so that `das retry` can shape its output in the same way. */
export const gnuOptionsSchema = z.strictObject({
  tagString: z.string().max(4_096).optional(),
  verbose: z.boolean().optional(),
  traces: z.boolean().optional(),
  lineBuffer: z.boolean().optional(),
  keepsOrder: z.boolean().optional(),
  joblog: localPathSchema.optional(),
  resultsDir: localPathSchema.optional(),
  groupedLists: z.int().min(1).optional(),
});
