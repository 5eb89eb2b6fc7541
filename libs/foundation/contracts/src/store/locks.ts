import { z } from 'zod';
import type { Claim } from '../access/senders.js';
import { userNameSchema } from '../access/tokens.js';
import { count, nodeIdSchema } from '../values/ids.js';
import { defineKeyedAnnouncement, defineOperation } from '../operation.js';
import { attemptRefSchema } from './attempt.js';

/* Locks of users: mutual exclusion by name, with a TTL and a fencing token. The clock of the database decides when a lock expires. */

export const lockLimits = {
  /** Default time until a lock expires (ms). */
  ttlMsDefault: 30_000,
  ttlMsMin: 100,
  ttlMsMax: 3_600_000,
  waitMsMax: 3_600_000,
  /** Maximum time for which a client's request waits (ms). After that, the client can repeat the request with the same token. */
  clientWaitMsMax: 30_000,
} as const;

export const lockNameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._:-]{0,127}$/,
    'expected 1 to 128 letters, digits, ".", "_", ":" or "-", the first a letter or digit',
  )
  .describe('name of a lock: 1 to 128 letters, digits, ".", "_", ":" or "-"');
export const lockTokenSchema = z
  .string()
  .regex(/^[A-Za-z0-9._~-]{1,128}$/, 'expected 1 to 128 letters, digits, ".", "_", "~" or "-"')
  .describe('identifies the holder; every client of the same user with the token can renew and release the lock');
export const lockTtlMsSchema = z
  .int()
  .min(lockLimits.ttlMsMin)
  .max(lockLimits.ttlMsMax)
  .default(lockLimits.ttlMsDefault)
  .describe('time after which the lock expires unless it is renewed (ms)');
export const fenceSchema = z
  .int()
  .min(1)
  .max(Number.MAX_SAFE_INTEGER)
  .describe('fencing token: a number that increases with every new holder of the lock');

const attemptHolder = attemptRefSchema.extend({ kind: z.literal('attempt'), node: nodeIdSchema });

/** Holder of a lock: an attempt while it is live, or a client with a token. */
export const lockHolderSchema = z.discriminatedUnion('kind', [
  attemptHolder,
  z.object({ kind: z.literal('client'), token: lockTokenSchema, user: userNameSchema.optional() }),
]);
export type LockHolder = z.infer<typeof lockHolderSchema>;

/** Holder of a lock, as other clients see it. The lock of an attempt belongs to the owner of its job. */
export const lockOwnerSchema = z.discriminatedUnion('kind', [
  attemptHolder.extend({ user: userNameSchema }),
  z.object({ kind: z.literal('client'), user: userNameSchema }),
]);
export type LockOwner = z.infer<typeof lockOwnerSchema>;

/** Stands for the current holder in a forced release. */
const anyHolder = z.object({ kind: z.literal('any') });

const aboutHolder = {
  from: 'worker',
  claims: ({ holder }: { readonly holder: LockHolder | z.infer<typeof anyHolder> }): Claim =>
    holder.kind === 'attempt' ? { node: holder.node, attempt: holder } : { needsControl: true },
} as const;

const until = {
  expiresAt: count('time at which the lock expires (ms since 1970, database clock)'),
  leftMs: count('time from the reply until the lock expires (ms)'),
};
const granted = { fence: fenceSchema, ...until };

/**
 * Acquires a free lock. A lock is also free if the attempt that holds it is no longer live. If the caller already holds the lock, it gets
 * the same fencing token and a new TTL, so repeating the request is safe. `staleAttempt`: the attempt that requests the lock is not live.
 */
export const acquireLock = defineOperation(
  'store.acquire-lock',
  z.object({ name: lockNameSchema, holder: lockHolderSchema, ttlMs: lockTtlMsSchema }),
  z.discriminatedUnion('outcome', [
    z.object({ outcome: z.literal('acquired'), ...granted }),
    z.object({ outcome: z.literal('held'), by: lockOwnerSchema, ...until }),
    z.object({ outcome: z.literal('staleAttempt') }),
  ]),
  aboutHolder,
);

const held = {
  name: lockNameSchema,
  holder: lockHolderSchema,
  fence: fenceSchema
    .optional()
    .describe('if set, the request has an effect only if the lock still has this fencing token'),
};

/** Restarts the TTL of a lock. `lost`: the lock has expired or has another holder. */
export const renewLock = defineOperation(
  'store.renew-lock',
  z.object({ ...held, ttlMs: lockTtlMsSchema }),
  z.discriminatedUnion('outcome', [
    z.object({ outcome: z.literal('renewed'), ...granted }),
    z.object({ outcome: z.literal('lost') }),
  ]),
  aboutHolder,
);

/** Releases a lock. `notHeld`: the caller does not hold the lock, e.g. because it was already released. */
export const releaseLock = defineOperation(
  'store.release-lock',
  z.object({ ...held, holder: lockHolderSchema.or(anyHolder) }),
  z.object({
    outcome: z.enum(['released', 'notHeld']),
    by: lockOwnerSchema.optional().describe('after a forced release: the former holder'),
  }),
  aboutHolder,
);

/** Notifies waiting clients that a lock was released. The message may be lost, so they also retry every second. */
export const lockReleased = defineKeyedAnnouncement(
  'store.lock-released',
  z.object({ digest: z.string().max(100).describe('SHA-256 of the name, because every worker can read this message') }),
  ({ digest }) => digest,
  {
    from: 'authority',
    to: 'worker',
  },
);
