import { z } from 'zod';
import { jobIdSchema, nodeIdSchema } from './ids.js';
import { limits } from './limits.js';

const pathSchema = z.string().min(1).max(4_096);

/** The local files of a job that `das run` submitted. `das retry` uses them on the same machine. The cluster reads only `parent`. */
export const originSchema = z
  .strictObject({
    client: z.string().max(400).describe('user and machine that have these files'),
    output: pathSchema.optional().describe('absolute path of --output'),
    outputDir: pathSchema.optional().describe('absolute path of --output-dir'),
    withItems: z.boolean().optional().describe('whether --with-items was given'),
    habits: z
      .strictObject({
        tagString: z.string().max(4_096).optional(),
        verbose: z.boolean().optional(),
        traces: z.boolean().optional(),
        lineBuffer: z.boolean().optional(),
        keepsOrder: z.boolean().optional(),
        joblog: pathSchema.optional(),
        resultsDir: pathSchema.optional(),
        groupedLists: z.int().min(1).optional(),
      })
      .optional()
      .describe('the options of GNU parallel that shape the output, with absolute paths'),
    parent: z
      .strictObject({ job: jobIdSchema, node: nodeIdSchema })
      .optional()
      .describe('the job whose item has submitted this one; the item lends its slot'),
    sources: z
      .array(
        z.strictObject({
          role: z.enum(['script', 'include', 'input']),
          folder: pathSchema.describe('folder to which the path is relative'),
          path: z.string().max(4_096).describe('path or pattern, as the user gave it'),
          readAt: z.number().describe('clock of the client (ms since 1970)'),
        }),
      )
      .max(limits.originSourcesMax),
  })
  .describe('local files of the client, for `das retry`');
export type Origin = z.infer<typeof originSchema>;
