import { z } from 'zod';
import { jobIdSchema, nodeIdSchema } from './ids.js';
import { limits } from './limits.js';

const pathSchema = z.string().min(1).max(4_096);

/** The folder and the local files of a job. `das retry` uses the files on the same machine. The cluster reads only `folder` and `parent`. */
export const originSchema = z
  .strictObject({
    client: z.string().max(400).describe('user and machine that have these files'),
    folder: pathSchema.optional().describe('absolute path of the folder to which the job belongs'),
    output: pathSchema.optional().describe('absolute path of --output'),
    outputDir: pathSchema.optional().describe('absolute path of --output-dir'),
    withItems: z.boolean().optional().describe('whether --with-items was given'),
    gnuOptions: z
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
  .describe('folder and local files of the client, for `last` and `das retry`');
export type Origin = z.infer<typeof originSchema>;
