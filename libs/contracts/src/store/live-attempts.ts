import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { nodeIdSchema } from '../values/ids.js';
import { attemptRefSchema } from './attempt.js';

/** Returns the node of an attempt if the attempt is live, or if it was lost with this node and its part has no later attempt. */
export const findLiveAttempt = defineOperation(
  'store.find-live-attempt',
  attemptRefSchema,
  z.object({ node: nodeIdSchema.optional() }),
  { from: 'worker', claims: (attempt) => ({ attempt }) },
);
