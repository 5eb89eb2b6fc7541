import { z } from 'zod';
import { tokenIdSchema } from '../access/tokens.js';
import { defineOperation } from '../operation.js';
import { digestSchema } from '../values/ids.js';

/* The store keeps the sessions of browsers like tokens: only as hashes. A ticket is a short session that a sign-in replaces. */

export const sessionLimits = {
  sessionMs: 12 * 3_600_000,
  ticketMs: 600_000,
  /** A further session of a token ends the one that expires first, so that no user can fill the table. */
  perTokenMax: 100,
} as const;

const hash = digestSchema.describe('SHA-256 of a session or a ticket');

const foundSchema = z.object({
  session: z
    .object({ tokenId: tokenIdSchema, leftMs: z.number().describe('time until it expires (ms)') })
    .optional()
    .describe('omitted unless the session and its token are valid'),
});

/** Stores a session or a ticket, if the token hash is right. So a node cannot start a session for a token that it has never seen. */
export const startSession = defineOperation(
  'store.start-session',
  z.object({
    hash,
    tokenHash: digestSchema.describe('SHA-256 of the token whose rights the session has'),
    validMs: z.int().min(0).max(sessionLimits.sessionMs).describe('time until it expires (ms)'),
  }),
  foundSchema,
);

/** Replaces a ticket by a session. Only the first request and its repetitions get the session. */
export const redeemTicket = defineOperation('store.redeem-ticket', z.object({ ticket: hash, hash }), foundSchema);

/** Finds a session of the dashboard by the hash of its secret. */
export const findSession = defineOperation('store.find-session', z.object({ hash }), foundSchema);

/** Deletes one session, or all sessions and tickets. */
export const endSessions = defineOperation(
  'store.end-sessions',
  z.object({ hash: z.union([hash, z.literal('all')]) }),
  z.object({}),
);
