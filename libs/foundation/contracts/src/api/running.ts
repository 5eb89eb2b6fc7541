import { z } from 'zod';
import { abortedItemsSchema, runningItemsMax, runningListSchema } from '../running-item.js';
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

export const abortItems = defineApiOperation('jobs.abort', {
  summary:
    'Stop items of a script, which then fail without a retry. Items that wait are kept from starting only for 10 s, so repeat the request until each item has an outcome.',
  http: 'POST /v1/jobs/{id}/abort',
  scope: 'submit',
  bodyBytesMax: 32 * 1024,
  request: ofJob.extend({ items: abortedItemsSchema.describe('the numbers of the items, from 0') }),
  reply: z.object({ silent: runningListSchema.shape.silent.describe('nodes that did not reply') }),
});
