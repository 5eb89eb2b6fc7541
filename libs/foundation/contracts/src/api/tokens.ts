import { z } from 'zod';
import {
  tokenIdSchema,
  tokenNoteSchema,
  tokenRecordSchema,
  tokenScopesSchema,
  userNameSchema,
  validMsSchema,
} from '../access/tokens.js';
import * as store from '../store/tokens.js';
import { defineRoute } from './define.js';
import { noFields, text } from './fields.js';

/* Only REST offers these operations. The store requires the hash of the admin's token, and NATS clients do not send their token. */

export const createToken = defineRoute({
  summary: 'Create a token for a user. Only this reply contains its secret. A session cannot create tokens.',
  http: 'POST /v1/tokens',
  scope: 'admin',
  request: z.strictObject({
    user: userNameSchema,
    scopes: tokenScopesSchema
      .refine((scopes) => !scopes.includes('join'), 'only invitations have the scope join; run das node invite')
      .default(['submit', 'network']),
    validMs: validMsSchema.optional(),
    note: tokenNoteSchema.default(''),
    natsKey: tokenRecordSchema.shape.natsKey,
  }),
  bodyBytesMax: 2_048,
  reply: tokenRecordSchema.extend({
    token: text.describe('`das_<id>_<secret>`; if the node uses TLS, a dot and the pin of the CA follow'),
  }),
  statuses: { 201: 'the token is created' },
});

export const listTokens = defineRoute({
  summary: `List at most ${store.listedTokensMax} tokens and invitations without their secrets: the valid ones, then the others.`,
  http: 'GET /v1/tokens',
  scope: 'admin',
  request: noFields,
  reply: store.listTokens.reply,
});

export const revokeToken = defineRoute({
  summary:
    'Revoke a token or an invitation on all nodes, with its sessions, streams and NATS credential. The request can be repeated.',
  http: 'DELETE /v1/tokens/{tokenId}',
  scope: 'admin',
  request: z.strictObject({ tokenId: tokenIdSchema }),
  reply: tokenRecordSchema,
});
