import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { jobIdSchema, nodeIdSchema } from '../values/ids.js';
import { attemptRefSchema, checkedAttemptsMax, jobAttemptSchema } from './attempt.js';

/** Returns the node of an attempt if the attempt is live, or if it was lost with this node and its part has no later attempt. */
export const findLiveAttempt = defineOperation(
  'store.find-live-attempt',
  attemptRefSchema,
  z.object({ node: nodeIdSchema.optional() }),
  { from: 'worker', claims: (attempt) => ({ attempt }) },
);

/** Like {@link findLiveAttempt}, for several attempts of one job. */
export const findLiveAttempts = defineOperation(
  'store.find-live-attempts',
  z.object({ job: jobIdSchema, attempts: z.array(jobAttemptSchema).max(checkedAttemptsMax) }),
  z.object({ nodes: z.array(nodeIdSchema.nullable()) }),
);
