import { z } from 'zod';
import {
  tokenIdSchema,
  tokenNoteSchema,
  tokenRecordSchema,
  tokenScopesSchema,
  userNameSchema,
  validMsSchema,
} from '../access/tokens.js';
import { defineAnnouncement, defineOperation } from '../operation.js';
import { digestSchema } from '../values/ids.js';

/* The store keeps only the SHA-256 of each token, and no reply contains it. So the hash proves that the sender has seen the token. */

const tokenHash = digestSchema.describe('SHA-256 of a valid token with the scope admin');

/** Maximum number of tokens in a list. */
export const listedTokensMax = 1_000;

/** Finds a token in any state by its hash or its ID, and records the use of a valid one. */
export const findToken = defineOperation(
  'store.find-token',
  z.union([z.strictObject({ hash: digestSchema }), z.strictObject({ id: tokenIdSchema })]),
  z.object({ token: tokenRecordSchema.optional(), now: z.number().describe('database clock, ms') }),
);

/** Stores a token or an invitation. A repetition returns the same token. Fails with UNAUTHORIZED if the token hash is wrong. */
export const createToken = defineOperation(
  'store.create-token',
  z.object({
    tokenHash,
    id: tokenIdSchema,
    hash: digestSchema,
    user: userNameSchema,
    scopes: tokenScopesSchema,
    note: tokenNoteSchema,
    validMs: validMsSchema.optional(),
    ...tokenRecordSchema.pick({ usesLeft: true, nodeRole: true, natsKey: true }).shape,
  }),
  z.object({ token: tokenRecordSchema }),
);

/** Lists the valid tokens and invitations, and then the others. Both groups begin with the newest. */
export const listTokens = defineOperation(
  'store.list-tokens',
  z.object({}),
  z.object({ tokens: z.array(tokenRecordSchema), more: z.boolean().describe('whether the list omits tokens') }),
);

/** Revokes a token. `token` is omitted if the ID is unknown. Fails with UNAUTHORIZED if the token hash is wrong. */
export const revokeToken = defineOperation(
  'store.revoke-token',
  z.object({ tokenHash, id: tokenIdSchema }),
  z.object({ token: tokenRecordSchema.optional(), isFirst: z.boolean().describe('whether this request revoked it') }),
);

/** A token was revoked. Nodes then look up all tokens again. If the message is lost, they do so within a minute. */
export const tokensChanged = defineAnnouncement('store.tokens-changed', z.object({}));
