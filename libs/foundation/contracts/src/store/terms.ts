import { z } from 'zod';
import { nodeIdSchema } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { defineOperation } from '../operation.js';

/* Requests about terms. A term is a number that the store grants to one leader. */

export const termSchema = z.object({ term: z.int().min(0), leader: nodeIdSchema.optional() });

/** Grants the next term to the node if `above` is still the current term. With `ifExpired`, that term must also have expired. */
export const claimTerm = defineOperation(
  'store.claim-next-term',
  z.object({
    node: nodeIdSchema,
    above: z.int().min(0),
    ifExpired: z
      .boolean()
      .optional()
      .describe(`grant only if the current term was not renewed for ${limits.termLeaseMs} ms, by the database clock`),
  }),
  termSchema.extend({ granted: z.boolean() }),
  { claims: ({ node }) => ({ node }) },
);
/** Renews the term of a leader. `held` is false if the term is no longer current or belongs to another node. */
export const renewTerm = defineOperation(
  'store.renew-term',
  z.object({ node: nodeIdSchema, term: z.int() }),
  termSchema.extend({ held: z.boolean() }),
  { claims: ({ node }) => ({ node }) },
);
/** Returns the current term and the time since the leader last renewed the term (ms, database clock). */
export const currentTerm = defineOperation(
  'store.current-term',
  z.object({}),
  termSchema.extend({ renewedAgoMs: z.number() }),
  { from: 'worker', unchecked: 'the leader announces its term to all nodes' },
);
