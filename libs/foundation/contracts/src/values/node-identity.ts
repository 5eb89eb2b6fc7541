import { z } from 'zod';
import { count } from './ids.js';
import { nodeLimitsSchema } from './node-limits.js';
import { labelsSchema } from './placement.js';

/** `DAS_LABELS` has no room for more labels. */
const labelsMax = 100;

/** Properties of a node that stay the same after a restart. */
export const nodeIdentity = {
  id: z.uuid().optional().describe('ID of the node, created at its first start'),
  labels: labelsSchema.refine((labels) => Object.keys(labels).length <= labelsMax, 'too many labels').optional(),
  limits: nodeLimitsSchema.optional(),
  cores: count('number of processor cores of the machine').optional(),
  workerMemoryBytes: z.number().optional().describe('memory for all workers of the node together (bytes)'),
  gpus: count('number of GPUs that the node gives to workers').optional(),
  python: z.string().max(40).optional().describe('version of the Python for scripts without a virtual environment'),
  drained: z.boolean().optional().describe('an operator has drained the node, so it only runs commands that name it'),
  newOptions: z
    .array(z.string().max(60))
    .max(100)
    .optional()
    .describe('options of jobs that the node knows in addition to those that every node knows'),
  requestsNodes: z
    .boolean()
    .optional()
    .describe('its machine (das alloc) or an autoscaler requests nodes while jobs wait'),
};
