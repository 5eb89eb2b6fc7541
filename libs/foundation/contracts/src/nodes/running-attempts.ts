import { z } from 'zod';
import { nodeAttemptSchema } from '../execution.js';
import { defineOperation } from '../operation.js';
import { jobIdSchema, nodeIdSchema, partIdSchema } from '../values/ids.js';

/** Maximum number of attempts in a reply of {@link listRunningAttempts}. They fit in one message. */
export const runningAttemptsMax = 2_000;

/** Returns the running attempts in the latest heartbeats whose current items are the oldest. An omitted filter matches all. */
export const listRunningAttempts = defineOperation(
  'telemetry.attempts',
  z.object({
    job: jobIdSchema.optional(),
    node: nodeIdSchema.optional(),
    nodes: z.array(nodeIdSchema).optional(),
    part: partIdSchema.optional(),
    item: z.int().optional().describe('an item of a part of `map`'),
    perJob: z.int().min(1).optional().describe('maximum number of attempts of each job'),
    loadsAbove: z
      .int()
      .optional()
      .describe('if more attempts match, the reply has `loads` and only the oldest attempt'),
  }),
  z.object({
    nodes: z.array(z.object({ node: nodeIdSchema, ageMs: z.number(), attempts: z.array(nodeAttemptSchema) })),
    omitted: z.int().describe('number of further attempts that match'),
    loads: z
      .array(z.object({ node: nodeIdSchema, attempts: z.int(), runningMs: z.array(z.number()) }))
      .optional()
      .describe('for each node, the number of attempts that match, and how long a few typical ones have run (ms)'),
  }),
);
