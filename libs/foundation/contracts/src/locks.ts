import { z } from 'zod';
import { fenceSchema, lockLimits, lockNameSchema, lockTokenSchema } from './store/index.js';

/* Locks in the public API. NATS clients use the same bodies as plain JSON on `das.v1.locks.*`. */

/** Returns the schema of a duration in seconds. The limits are given in milliseconds. */
const seconds = (minMs: number, maxMs: number): z.ZodNumber =>
  z
    .number()
    .min(minMs / 1_000)
    .max(maxMs / 1_000);
const lockTtl = seconds(lockLimits.ttlMsMin, lockLimits.ttlMsMax)
  .default(lockLimits.ttlMsDefault / 1_000)
  .describe('time after which the lock expires unless it is renewed (s)');

export const lockRequestSchema = z.strictObject({
  ttl: lockTtl,
  token: lockTokenSchema
    .optional()
    .describe(
      'token of the holder (default: a new one, which the response contains); the current holder gets the same fencing token and a new TTL',
    ),
  wait: seconds(0, lockLimits.clientWaitMsMax)
    .default(0)
    .describe('maximum time to wait while the lock has another holder (s)'),
});
export type LockRequest = z.infer<typeof lockRequestSchema>;

/** An acquired lock. */
export const lockViewSchema = z.object({
  name: lockNameSchema,
  token: lockTokenSchema,
  fence: fenceSchema,
  expiresAt: z.string().describe('UTC, ISO 8601, by the clock of the database'),
});
export type LockView = z.infer<typeof lockViewSchema>;
export const lockReleasedSchema = z.object({
  name: lockNameSchema,
  released: z.boolean().describe('false if the lock had expired, was already released, or has another token'),
});
export type LockReleased = z.infer<typeof lockReleasedSchema>;
