import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { count } from '../values/ids.js';

/* Tickets and sessions of browsers are signed, so no node stores them. The store lists only those that have ended before they expired. */

const idSchema = z.string().regex(/^[\w-]{1,64}$/);
const id = idSchema.describe('ID of a ticket or a session');

/** Revokes a ticket or a session. Only the first request for an ID and its repetitions get `isFirst`. */
export const revokeCredential = defineOperation(
  'store.revoke-credential',
  z.object({
    id,
    request: idSchema.describe('random ID of this request, which identifies a repetition'),
    until: count('time at which the credential expires (ms since 1970); the store forgets it a day later'),
  }),
  z.object({ isFirst: z.boolean() }),
);

/** Returns whether a ticket or a session was revoked. */
export const checkCredential = defineOperation(
  'store.check-credential',
  z.object({ id }),
  z.object({ isRevoked: z.boolean() }),
);

/** Time for which the store keeps a revoked credential after it has expired (ms). The clock of a node may be behind by this much. */
export const revokedKeptMs = 86_400_000;
