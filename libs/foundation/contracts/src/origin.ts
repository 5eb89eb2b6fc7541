import { z } from 'zod';
import { gnuOptionsSchema } from './parallel/output-options.js';
import { jobIdSchema, localPathSchema, nodeIdSchema } from './values/ids.js';
import { limits } from './values/limits.js';

/** The folder and the local files of a job. `das retry` uses the files on the same machine. The cluster reads only `folder` and `parent`. */
export const originSchema = z
  .strictObject({
    client: z.string().max(400).describe('user and machine that have these files'),
    folder: localPathSchema.optional().describe('absolute path of the folder to which the job belongs'),
    output: localPathSchema.optional().describe('absolute path of --output'),
    outputDir: localPathSchema.optional().describe('absolute path of --output-dir'),
    withItems: z.boolean().optional().describe('whether --with-items was given'),
    rawCells: z.boolean().optional().describe('whether --raw-cells was given'),
    gnuOptions: gnuOptionsSchema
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
          folder: localPathSchema.describe('folder to which the path is relative'),
          path: z.string().max(4_096).describe('path or pattern, as the user gave it'),
          readAt: z.number().describe('clock of the client (ms since 1970)'),
        }),
      )
      .max(limits.originSourcesMax),
  })
  .describe('folder and local files of the client, for `last` and `das retry`');
export type Origin = z.infer<typeof originSchema>;
