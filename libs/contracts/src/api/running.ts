import { z } from 'zod';
import { itemStackSchema, runningItemsMax, runningListSchema } from '../running-item.js';
import { nodeIdSchema, partIdSchema } from '../values/ids.js';
import { defineApiOperation } from './define.js';
import { limit, ofJob, wholeNumber } from './fields.js';

const node = nodeIdSchema.optional().describe('only items on the node with this name');

export const listRunning = defineApiOperation('jobs.running', {
  summary: 'List the running items of a job, a node or the cluster, oldest first.',
  http: 'GET /v1/running',
  scope: 'read',
  request: z.strictObject({ job: ofJob.shape.job.optional(), node, limit: limit(20, runningItemsMax) }),
  reply: runningListSchema,
});

export const getStack = defineApiOperation('jobs.stack', {
  summary: 'Get where a running item is now. The item continues to run.',
  http: 'GET /v1/jobs/{id}/stack',
  scope: 'read',
  request: ofJob.extend({
    item: wholeNumber.optional().describe('number of the item; by default, the oldest running item or step'),
    part: partIdSchema.optional().describe('only this part, to select a step such as `reduce`'),
    node,
  }),
  reply: itemStackSchema,
});
