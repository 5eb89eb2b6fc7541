import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { digestSchema } from '../values/ids.js';
import { policyNameSchema, policyTextSchema, policyTextsSchema } from './texts.js';

/** Reads all policies with their secrets. So workers may not send it. */
export const readPolicies = defineOperation(
  'store.read-policies',
  z.object({}),
  z.object({ texts: policyTextsSchema, database: z.string().optional().describe('identity of the database') }),
);

/** A new value for a policy. */
export const policyChangeSchema = z.strictObject({
  name: policyNameSchema,
  value: policyTextSchema,
  mayDelete: z.boolean().default(false).describe('confirms a change that deletes jobs'),
});

/** The effect of a change on the stored data. */
export const policyEffectSchema = z.object({
  expiredJobs: z.int().min(0).describe('number of ended jobs that the change deletes'),
});

/** Stores a policy. Fails with UNAUTHORIZED, REQUEST_INVALID or DELETION_UNCONFIRMED. */
export const setPolicy = defineOperation(
  'store.set-policy',
  policyChangeSchema.extend({ tokenHash: digestSchema.describe('SHA-256 of a valid token with the scope admin') }),
  policyEffectSchema,
);

/** Asks any running election service for the policies with which it has started. */
export const readRunningPolicies = defineOperation('election.read-policies', z.object({}), readPolicies.reply);
