import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { timelineLimits, timelineSchema } from '../timeline.js';
import { jobIdSchema, nodeIdSchema } from '../values/ids.js';

/** How long a job used one slot, and for what (ms). */
export const slotUseSchema = z.object({
  node: nodeIdSchema,
  slot: z.int(),
  slots: z.int().optional().describe('set if the sums cover this number of slots of the node'),
  code: z.number().describe('user code of committed attempts'),
  itemsCode: z.number().describe('user code of committed `map` attempts, which processed the `items`'),
  nodeLost: z.number().describe('attempts that were lost with the node, and the time until its next attempt'),
  duplicate: z.number().describe('attempts without a commit whose node was not lost'),
  start: z.number(),
  fetch: z.number(),
  commit: z.number(),
  tail: z.number().describe('time after the last attempt, while the last items of the job ran'),
  attempts: z.int().describe('committed attempts'),
  items: z.int(),
});
export type SlotUse = z.infer<typeof slotUseSchema>;

/**
 * Returns which slot each attempt of a job used, and when. If more than `attemptsMax` attempts match, the reply contains `bins` instead,
 * and `spans` lists only the newest attempts whose outcome is not `done`.
 */
export const readTimeline = defineOperation(
  'store.read-timeline',
  z.object({
    job: jobIdSchema,
    from: z.number().optional().describe('return only attempts that ended after this time (ms since 1970)'),
    to: z.number().optional().describe('return only attempts that began before this time (ms since 1970)'),
    recentMs: z
      .number()
      .min(0)
      .optional()
      .describe('consider only attempts that ended within this time (ms); the reply then has no `bins`'),
    nodes: z.array(nodeIdSchema).max(timelineLimits.selectedNodesMax).optional().describe('consider only these nodes'),
    runningNodes: z
      .int()
      .optional()
      .describe('return one lane per node, because the job runs on many slots of this number of nodes'),
    attemptsMax: z.int().min(1).max(timelineLimits.attemptsMax).default(timelineLimits.attemptsMax),
  }),
  timelineSchema
    .omit({ marks: true })
    .extend({ use: z.array(slotUseSchema).describe('use of each slot, in the order of `slots`') }),
);
