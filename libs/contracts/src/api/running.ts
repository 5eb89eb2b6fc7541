import { z } from 'zod';
import { runningItemsMax, runningListSchema } from '../running-item.js';
import { nodeIdSchema } from '../values/ids.js';
import { defineApiOperation } from './define.js';
import { limit, ofJob } from './fields.js';

const node = nodeIdSchema.optional().describe('only items on the node with this name');

export const listRunning = defineApiOperation('jobs.running', {
  summary: 'List the running items of a job, a node or the cluster, oldest first.',
  http: 'GET /v1/running',
  scope: 'read',
  request: z.strictObject({ job: ofJob.shape.job.optional(), node, limit: limit(20, runningItemsMax) }),
  reply: runningListSchema,
});
